namespace Barnabas.Simulation.Nodes.Disks;

/// <summary>What is wrong with the disks of a machine. Each directory is on a disk of its own.</summary>
internal sealed class DiskFaults(Action<string> log)
{
    /// <summary>The directory whose disk is full, if any.</summary>
    public string? FullDirectory
    {
        get;
        set
        {
            Room = null;
            if (field != value)
            {
                log(value is null ? $"has room in {field} again" : $"has no room in {value}");
                field = value;
            }
        }
    }

    /// <summary>The bytes that were freed on the full disk and can be used again. Null if another program takes them at once.</summary>
    public long? Room { get; set; }

    /// <summary>The size that the full disk reports, if not its real one. A replica returns when a twentieth of it is free.</summary>
    public long? Size { get; set; }

    public bool IsFullForGood => Room is not null;

    /// <summary>The directory whose disk has failed, if any.</summary>
    public string? FailedDirectory
    {
        get;
        set
        {
            if (field != value)
            {
                log(value is null ? $"has {field} repaired" : $"cannot write to {value}");
                field = value;
            }
        }
    }

    /// <summary>For each partition, the directory that held a log of it, or a removed one, when a process last saw that directory fail.</summary>
    public Dictionary<string, string> Stranded { get; } = [];

    /// <summary>The directory in which each sync takes long, if any.</summary>
    public string? SlowDirectory
    {
        get;
        set
        {
            if (field != value)
            {
                log(value is null ? $"syncs {field} quickly again" : $"syncs {value} slowly");
                field = value;
            }
        }
    }

    /// <summary>The directory in which the next sync fails, if any. Only that one fails, so a retry would seem to succeed.</summary>
    public string? FailsNextSync { get; set; }

    /// <summary>Whether some directories of partitions are removed before the next start.</summary>
    public bool LosesFolders { get; set; }

    public static bool Covers(string? directory, string path) =>
        directory is not null && path.StartsWith(Path.GetFullPath(directory), StringComparison.Ordinal);

    /// <summary>From now on a directory has only the space that is freed in it.</summary>
    public void FillForGood(string directory)
    {
        FullDirectory = directory;
        Room = 0;
    }

    public void Repair()
    {
        FullDirectory = null;
        FailedDirectory = null;
        SlowDirectory = null;
        FailsNextSync = null;
        LosesFolders = false;
    }
}
