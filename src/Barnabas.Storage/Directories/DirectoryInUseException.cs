namespace Barnabas.Storage.Directories;

/// <summary>Another broker uses the log directory. Nothing is wrong with the disk, but this broker must not touch the directory.</summary>
internal sealed class DirectoryInUseException(string message) : IOException(message);
