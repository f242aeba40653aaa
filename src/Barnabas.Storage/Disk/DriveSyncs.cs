using System.Collections.Concurrent;

namespace Barnabas.Storage.Disk;

/// <summary>
/// Syncs files on a system whose fsync leaves the bytes in the drive's cache. Emptying that cache is slow and covers all files
/// of the device, so concurrent syncs share one such flush. Thread-safe. Errors are values of errno, and 0 is success.
/// </summary>
/// <param name="handToDrive">Hands the changes of a descriptor's file to the drive.</param>
/// <param name="emptyCache">Empties the cache of the drive that has a descriptor's file.</param>
internal sealed class DriveSyncs(Func<int, int> handToDrive, Func<int, int> emptyCache)
{
    private readonly ConcurrentDictionary<int, Drive> _drives = new();

    /// <summary>Returns after a flush that has begun after the file's changes reached the drive.</summary>
    public int Sync(int descriptor, int device)
    {
        Drive drive = _drives.GetOrAdd(device, static _ => new Drive());
        Flush? failedBefore = drive.LastFailed;
        int error = handToDrive(descriptor);
        if (error != 0)
        {
            return error;
        }

        // The first caller makes the flush, and the others wait here. So none of them waits for a later flush.
        Flush flush = drive.Next;
        lock (flush.Gate)
        {
            if (!flush.HasEnded)
            {
                Make(flush, drive, descriptor);
            }
        }

        // Any flush that has failed meanwhile may have dropped this file's bytes from the cache.
        return drive.LastFailed is { } failed && failed != failedBefore ? failed.Error : 0;
    }

    private void Make(Flush flush, Drive drive, int descriptor)
    {
        lock (drive.Gate)
        {
            // Later callers need another flush, because this one may miss their bytes.
            drive.Next = new Flush();
            flush.Error = emptyCache(descriptor);
            if (flush.Error != 0)
            {
                drive.LastFailed = flush;
            }

            flush.HasEnded = true;
        }
    }

    private sealed class Drive
    {
        /// <summary>The flush that has not begun yet.</summary>
        public Flush Next { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = new();

        public Flush? LastFailed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        /// <summary>Held during a flush.</summary>
        public Lock Gate { get; } = new();
    }

    private sealed class Flush
    {
        public Lock Gate { get; } = new();

        public bool HasEnded { get; set; }

        public int Error { get; set; }
    }
}
