namespace Barnabas.Storage.Disk;

/// <summary>A sync has to end first, and the caller must not wait for it. Nothing was changed.</summary>
internal sealed class SlowDiskException(string path) : IOException($"The disk of {path} is still busy with a sync.");
