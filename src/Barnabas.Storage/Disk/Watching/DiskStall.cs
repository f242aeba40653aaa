namespace Barnabas.Storage.Disk.Watching;

/// <summary>The oldest call to the disk of a directory that has not returned.</summary>
/// <param name="Call">What it does.</param>
/// <param name="Path">Its file or directory.</param>
/// <param name="Seconds">It began at least this long ago.</param>
internal sealed record DiskStall(DiskCall Call, string Path, int Seconds)
{
    public override string ToString() => $"{Call.Description} {Path} has not returned for {Seconds} s";
}
