@rem Lists, describes and deletes consumer groups, and resets their offsets.
@"%~dp0barnabas.bat" consumer-groups %*
