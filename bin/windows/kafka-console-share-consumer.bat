@rem Prints the records of a topic as a member of a share group.
@"%~dp0barnabas.bat" console-share-consumer %*
