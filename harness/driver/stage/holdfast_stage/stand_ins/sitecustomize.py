"""The clients of S3 that are written in Python read this first."""
import atexit
import gc
from http.client import HTTPConnection, HTTPResponse

# They live for one call, and would collect garbage for a third of it.
gc.disable()
atexit.register(gc.freeze)


def _take_response(connection: HTTPConnection) -> HTTPResponse:
    """Unlike S3, the server answers the upload of an empty file without "100 Continue". botocore would take that answer for the
    next request's too, and then wait for a minute."""
    response = _getresponse(connection)
    connection.response_class = getattr(connection, "_original_response_cls", connection.response_class)
    return response


_getresponse = HTTPConnection.getresponse
setattr(HTTPConnection, "getresponse", _take_response)
