@rem Lists, describes and deletes Streams groups, and resets their offsets.
@"%~dp0barnabas.bat" streams-groups %*
