using System.Numerics;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// Chooses the size of a journal's files. Each full file costs a sync of every log in it, so a file should last a minute.
/// But a broker with few writes should stay small. Thread-safe.
/// </summary>
internal sealed class JournalSizing(string directory, StorageContext context)
{
    private const long LifetimeMs = 60_000;

    private const int BytesPerLog = 64 << 10;

    /// <summary>A short burst must not cause the largest files.</summary>
    private const int MaxGrowth = 8;

    /// <summary>A file is replaced by a smaller one only if that saves this factor.</summary>
    private const int MinShrinking = 4;

    /// <summary>A file is created only if so many times its size is free, because the logs need the space more.</summary>
    private const int SpaceFactor = 32;

    private readonly JournalOptions _options = context.Journal;
    private volatile int _wanted = context.Journal.MinFileBytes;

    /// <summary>Whether a file has about the size that the load needs.</summary>
    public bool Suits(JournalFile file) => Suits(file, _wanted);

    /// <summary>
    /// Chooses the size at a start, before any rate is known. Replicas that catch up would fill small files at once, and
    /// all logs would then sync themselves.
    /// </summary>
    /// <param name="logs">How many logs of the directory have records.</param>
    public void Expect(int logs) => Want(Math.Min((long)logs * BytesPerLog, _options.MaxFileBytes / 2));

    /// <summary>Derives the size from the rate at which the current file has filled.</summary>
    public void Measure(JournalFile file)
    {
        long elapsedMs = Math.Max(context.Uptime - file.UsedSince, 1);
        Want(Math.Min(file.UsedBytes * LifetimeMs / elapsedMs, (long)MaxGrowth * file.Size));
    }

    /// <summary>Returns the size for a new file, or null if the disk cannot spare even the smallest.</summary>
    public int? ForNewFile()
    {
        for (int size = _wanted; size >= _options.MinFileBytes; size /= 2)
        {
            if (context.Disk.CanSpare(directory, (long)SpaceFactor * size))
            {
                return size;
            }
        }

        return null;
    }

    /// <summary>Returns the size of the file that should replace an unused one, or null if that file should stay.</summary>
    public int? ForReplacing(JournalFile spare) => !Suits(spare) && ForNewFile() is { } size && !Suits(spare, size) ? size : null;

    private static bool Suits(JournalFile file, int size) => file.Size >= size && file.Size / MinShrinking < size;

    private void Want(long bytes) =>
        _wanted = (int)Math.Clamp((long)BitOperations.RoundUpToPowerOf2((ulong)bytes), _options.MinFileBytes, _options.MaxFileBytes);
}
