namespace Barnabas.Storage.Disk;

/// <summary>
/// Everything that the storage needs from a file system, and its only way to the disk. <see cref="FileDisk"/> is the operating system's; tests use disks that
/// fill up or fail. Thread-safe. Every failure is an <see cref="IOException"/>.
/// </summary>
internal interface IDisk
{
    /// <summary>Opens a file for reading and writing. With <paramref name="create"/>, creates it if it does not exist.</summary>
    IDiskFile Open(string path, bool create);

    bool FileExists(string path);

    /// <summary>The size of an existing file in bytes.</summary>
    long FileLength(string path);

    /// <summary>When the file was last written, in milliseconds since the epoch.</summary>
    long LastModified(string path);

    void SetLastModified(string path, long milliseconds);

    /// <summary>Deletes a file if it exists. It can still be read through handles that are open.</summary>
    void DeleteFile(string path);

    /// <summary>Renames a file atomically, replacing any file that has the new name.</summary>
    void MoveFile(string from, string to);

    bool DirectoryExists(string path);

    /// <summary>Whether a directory is a symbolic link or a junction.</summary>
    bool IsLink(string directory) => false;

    void CreateDirectory(string path);

    void MoveDirectory(string from, string to);

    /// <summary>Deletes a directory and everything in it.</summary>
    void DeleteDirectory(string path);

    /// <summary>Names (not paths) of the files of a directory, sorted.</summary>
    string[] Files(string directory);

    /// <summary>Names (not paths) of the directories in a directory, sorted.</summary>
    string[] Directories(string directory);

    /// <summary>Locks a file against other processes until the result is disposed. Returns null if the file is already locked.</summary>
    IDisposable? TryLock(string path);

    /// <summary>The size of the volume that holds a path, and how much of it can still be used, in bytes.</summary>
    (long Total, long Usable) Space(string path);

    /// <summary>Makes creations, renames and deletions in a directory survive a power loss.</summary>
    void SyncDirectory(string path);
}
