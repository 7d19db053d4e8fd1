#include "harness/cluster/secrets.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace holdfast {
namespace {

std::string WithoutSecrets(const std::string& text) {
  Secrets secrets;
  secrets.Learn(text);
  return secrets.Masked(text);
}

TEST(SecretsTest, WhatIsRecognisablyASecretIsMasked) {
  const std::vector<std::pair<std::string, std::string>> texts = {
      {"PGPASSWORD=hunter2 pg_dump shop", "PGPASSWORD=*** pg_dump shop"},
      {"+ export 'MYSQL_PWD=x1' && true", "+ export 'MYSQL_PWD=***' && true"},
      {"+ DB_PASS='two words'; go", "+ DB_PASS=***; go"},
      {R"(AWS_SECRET_ACCESS_KEY="a\"b" aws s3)", "AWS_SECRET_ACCESS_KEY=*** aws s3"},
      {"PGPASSWORD='$ecret' psql", "PGPASSWORD=*** psql"},
      {"mariadb-dump -uroot -pabc --all-databases", "mariadb-dump -uroot -p*** --all-databases"},
      {"mysqldump --password=abc shop", "mysqldump --password=*** shop"},
      {"mongodump -u me -p abc", "mongodump -u me -p ***"},
      {"gpg --batch --passphrase abc -c", "gpg --batch --passphrase *** -c"},
      {"redis-cli -h x -a abc save", "redis-cli -h x -a *** save"},
      {"pg_dump postgres://me:a@b@host/db", "pg_dump postgres://me:***@host/db"},
      {"psql 'host=x password=abc'", "psql 'host=x password=***'"},
      {"ALTER ROLE me PASSWORD 'abc';", "ALTER ROLE me PASSWORD ***;"},
      {"curl -H 'Authorization: Bearer abc' -u me:abc", "curl -H 'Authorization: Bearer ***' -u me:***"},
      {R"({"password": "abc", "user": "me"})", R"({"password": ***, "user": "me"})"},
      {"repo1-cipher-pass = abc\n\xff", "repo1-cipher-pass = ***\n\xff"},
      {"key AKIAABCDEFGHIJKLMNOP is wrong", "key *** is wrong"},
      {"+ TOKEN=s3cr3t-x\n+ echo s3cr3t-x", "+ TOKEN=***\n+ echo ***"},
      {R"(export "TOKEN=a b"; env 'PW=c d' go)", R"(export "TOKEN=***"; env 'PW=***' go)"},
      {"mysqldump -uroot -pabc shop", "mysqldump -uroot -p*** shop"},
      {"MYSQLPASS=abc 7za a \"-pa b\" x", "MYSQLPASS=*** 7za a \"-p***\" x"},
      {"pg_dump postgres://me:1a/b@host/db", "pg_dump postgres://me:***@host/db"},
      {R"(+ export 'PGPASSWORD=$p&s s;'\''x' A=1)", "+ export 'PGPASSWORD=***' A=1"},
      {"go\n++ restic '--password=a;b c' backup", "go\n++ restic '--password=***' backup"},
      {"+ mysqldump '-pa!b' shop", "+ mysqldump '-p***' shop"},
      {"+ DB_PASS=a&b mysql -pa;b shop", "+ DB_PASS=*** mysql -p*** shop"},
      {"sh -c 'PGPASSWORD=abc pg_dump shop'", "sh -c 'PGPASSWORD=*** pg_dump shop'"},
      {R"(+ psql -c 'alter role a password '\''abc'\'';')", "+ psql -c 'alter role a password ***;'"},
      {R"(mysql -e 'create user a identified by "abc"')", "mysql -e 'create user a identified by ***'"},
      {"LINE 1: alter role a password 'abc...", "LINE 1: alter role a password ***"},
      {"DB_PASSWORD_PROD=a BACKUP_KEY='b c' DBPWD=d MYPASS=e",
       "DB_PASSWORD_PROD=*** BACKUP_KEY=*** DBPWD=*** MYPASS=***"},
      {"+ echo 'localhost:5432:*:me:abc'", "+ echo 'localhost:5432:*:me:***'"},
      {"OPTS='-uroot -pabc'; curl -ume:abc", "OPTS='-uroot -p***'; curl -ume:***"},
      {"openssl rsa -passin pass:abc; zip -P abc x", "openssl rsa -passin ***; zip -P *** x"},
      {"aws configure set aws_secret_access_key abc", "aws configure set aws_secret_access_key ***"},
      {"PGPASSWORD=postgres pg_dump postgres", "PGPASSWORD=*** pg_dump postgres"}};
  for (const auto& [text, masked] : texts) {
    EXPECT_EQ(WithoutSecrets(text), masked);
    EXPECT_EQ(WithoutSecrets(masked), masked);
  }
}

TEST(SecretsTest, OtherTextStays) {
  for (const char* text :
       {R"(PGPASSWORD="$SECRET" pg_dump -p 5432)", "PGPASSWORD=$(cat file) psql", "PGPASSFILE=/etc/pgpass PWD=/srv go",
        "restic --password-file=/etc/key --password-command cat", "mysql -p shop; mkdir -p /var/backups",
        "Access denied for user 'root' (using password: YES)", "password authentication failed for user \"me\"",
        "pg_dump --no-password --format=c", "pg_dump --no-password shop", "https://example.org:8443/a@b",
        "mysql -P3306 --protocol=tcp", "bypass=1", "wget x.zip -P /var/backups",
        "S3_KEY=backups/dump.sql.gz SORT_KEY=customer_id", "SSH_KEY=~/.ssh/id RESTIC_PASSWORD_FILE=key BYPASS=1",
        "password_encryption=md5", "from fe80:1234:abcd:1:2:3:4:5"}) {
    EXPECT_EQ(WithoutSecrets(text), text);
  }
}

TEST(SecretsTest, ASecretOfTheEnvironmentIsMaskedWholeWhereAPatternSeesAPartOfIt) {
  const std::vector<const char*> variables = {"HOME=/home/me1", "DB_PASSWORD=p&ss;x1", nullptr};
  Secrets secrets;
  secrets.LearnVariables(variables.data());
  EXPECT_EQ(secrets.Masked("/home/me1/go p&ss;x1 password=p&ss;x1"), "/home/me1/go *** password=***");
}

TEST(SecretsTest, ASecretOfTheCommandIsMaskedInItsOutput) {
  Secrets secrets;
  secrets.Learn("./backup.sh --token 'tr0ub4dor'");
  EXPECT_EQ(secrets.Masked("unknown argument tr0ub4dor"), "unknown argument ***");
}

}  // namespace
}  // namespace holdfast
