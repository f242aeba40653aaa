@rem Reads records in a share group, and prints every event as a line of JSON.
@"%~dp0barnabas.bat" verifiable-share-consumer %*
