@rem Lists, adds and removes ACLs.
@"%~dp0barnabas.bat" acls %*
