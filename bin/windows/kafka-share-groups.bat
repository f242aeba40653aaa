@rem Lists, describes and deletes share groups, and resets their start offsets.
@"%~dp0barnabas.bat" share-groups %*
