namespace Barnabas.Storage.Disk;

/// <summary>The file system has no sync for directories, like some network shares. Nothing has failed or is lost.</summary>
internal sealed class SyncUnsupportedException(string path, string reason)
    : IOException($"The file system of {path} cannot sync directories: {reason}");
