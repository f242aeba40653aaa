@rem Creates, lists, describes, alters and deletes topics.
@"%~dp0barnabas.bat" topics %*
