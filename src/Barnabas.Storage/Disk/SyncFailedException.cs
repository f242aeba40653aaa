namespace Barnabas.Storage.Disk;

/// <summary>
/// A file or directory could not be synced. This is never transient, even if the cause is a full disk: the system has dropped the changes that it could not
/// write, so a second sync would succeed without them.
/// </summary>
internal sealed class SyncFailedException(string path, string reason, Exception? cause = null)
    : IOException($"{path} could not be synced, so its latest changes may be lost: {reason}", cause);
