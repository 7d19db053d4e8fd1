// A recipe: a folder with the executables of a backup procedure, and a small file of options (recipe.proto).
//
// Errors are one line with file, place and reason, and count as bad input.

#ifndef HARNESS_DRIVER_RECIPE_RECIPE_H_
#define HARNESS_DRIVER_RECIPE_RECIPE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/driver/driver.pb.h"
#include "harness/driver/recipe/recipe.pb.h"
#include "harness/plan/backup_procedure.h"

namespace holdfast::driver {

struct Recipe {
  std::string folder;  // an absolute path
  RecipeOptions options;

  bool Has(const std::string& executable) const;
  plan::BackupProcedure Procedure() const;
};

// Returns the folder of the recipes that come with Holdfast, or an empty text if there is none.
std::string FolderOfShippedRecipes();
std::vector<std::string> ShippedRecipes();

// Reads and checks the recipe in a folder, or else the shipped one of this name.
absl::StatusOr<Recipe> LoadRecipe(const std::string& name_or_folder);

// Checks that this machine has what the recipe needs, and that the system can do what it asks for.
absl::Status CheckRecipe(const Recipe& recipe, const Description& system);

// Returns a sentence for each file that is named like an executable of a recipe, but that Holdfast does not run.
std::vector<std::string> UnusedExecutables(const Recipe& recipe);

// Copies the recipe into a new folder, where every user can read and run it.
absl::Status CopyRecipe(const Recipe& recipe, const std::string& folder);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_RECIPE_RECIPE_H_
