using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Directories;

/// <summary>
/// Knows whether a log directory is full. From the first refused write until there is room, its logs take no records, so that a small batch cannot overtake
/// a large one. Meanwhile the space of a reserve file is free for the small writes that retention, truncation and checkpoints need. Thread-safe.
/// </summary>
internal sealed class DirectorySpace(IDisk disk, string directory)
{
    public const string ReserveFile = ".space-reserve";

    private const long MaxReserve = 4 << 20;

    /// <summary>So that the margin of <see cref="FreeSpace.HasRoomIn"/> is enough to refill the reserve.</summary>
    private const int PartOfVolume = 80;

    private readonly string _reserve = Path.Combine(directory, ReserveFile);
    private readonly Lock _gate = new();

    /// <summary>For each finished copy, whether its original has yet to be cut off. The list is its own lock.</summary>
    private readonly List<Func<bool>> _pendingCuts = [];

    /// <summary>The free bytes that count as room, or 0 while the directory is not full.</summary>
    private long _needed;

    /// <summary>The bytes of the copies that are being written.</summary>
    private long _claimed;

    public bool IsFull => Volatile.Read(ref _needed) > 0;

    /// <summary>Whether a log takes records while its directory is full. An upload frees space only once it is recorded.</summary>
    public static bool LendsReserveTo(TopicPartition log) => log.Topic == "__remote_log_metadata";

    /// <summary>Called when the disk has refused a write of this size for lack of space. Releases the reserve.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void OnRefused(int bytes)
    {
        lock (_gate)
        {
            long reserved = disk.FileExists(_reserve) ? disk.FileLength(_reserve) : 0;
            Volatile.Write(ref _needed, Math.Max(_needed, bytes + (FreeSpace.ReserveFactor * reserved)));
            if (reserved > 0)
            {
                disk.DeleteFile(_reserve);
            }
        }
    }

    /// <summary>Runs a small write. If the disk is full, releases the reserve and repeats the write.</summary>
    /// <exception cref="IOException">The disk failed, or is full all the same.</exception>
    public void WithReserve(Action write)
    {
        try
        {
            write();
        }
        catch (IOException full) when (full.IsDiskFull())
        {
            OnRefused(bytes: 1);
            write();
        }
    }

    /// <summary>Whether there is room for more than the next few writes.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public bool HasLastingRoom()
    {
        lock (_gate)
        {
            return disk.HasRoomIn(directory);
        }
    }

    /// <summary>Writes a copy, unless it would leave the logs no room, alone or with others in progress.</summary>
    /// <exception cref="IOException">The disk has failed, or has filled up meanwhile.</exception>
    public bool TryWrite(long bytes, Action write)
    {
        long claimed = Interlocked.Add(ref _claimed, bytes);
        try
        {
            bool fits = !IsFull && disk.CanSpare(directory, claimed);
            if (fits)
            {
                write();
            }

            return fits;
        }
        finally
        {
            Interlocked.Add(ref _claimed, -bytes);
        }
    }

    /// <summary>Called within <see cref="TryWrite"/> if the copy's original will be cut off, which frees as much space again.</summary>
    public void ExpectRoomWhile(Func<bool> isPending)
    {
        lock (_pendingCuts)
        {
            _pendingCuts.RemoveAll(static isStillPending => !isStillPending());
            _pendingCuts.Add(isPending);
        }
    }

    /// <summary>Whether a copy that <see cref="TryWrite"/> has refused would not fit after the other copies either.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public bool LacksRoomFor(long bytes) => IsFull || (!ExpectsRoom() && !disk.CanSpare(directory, bytes) && !ExpectsRoom());

    /// <summary>Finds out whether there is room again, and keeps the reserve filled. Call it at least once a second.</summary>
    /// <exception cref="IOException">The disk has failed, or has filled up meanwhile.</exception>
    public void Check()
    {
        lock (_gate)
        {
            if (IsFull && !disk.HasRoomIn(directory, _needed))
            {
                return;
            }

            Volatile.Write(ref _needed, 0);
            if (disk.ReserveToFill(directory, MaxReserve, PartOfVolume) is { } size)
            {
                using IDiskFile file = disk.Open(_reserve, create: true);
                file.Fill(size);
            }
        }
    }

    private bool ExpectsRoom()
    {
        lock (_pendingCuts)
        {
            return Volatile.Read(ref _claimed) > 0 || _pendingCuts.Exists(static isPending => isPending());
        }
    }
}
