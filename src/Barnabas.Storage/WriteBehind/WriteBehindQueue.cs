using System.Collections.Concurrent;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.WriteBehind;

/// <summary>
/// Starts writing appended bytes to the disk chunk by chunk, so that the kernel never collects so many that it has to throttle a writer. With a limit, only the
/// newest chunks of all logs stay in the page cache; without one, the kernel decides what leaves it (decision 0014). This does not affect durability: what is
/// flushed, and when, stays the same. Thread-safe; one background task at a time does the work.
/// </summary>
/// <param name="cachedBytes">The maximum number of bytes that stay cached; <see cref="Unlimited"/> for no limit.</param>
/// <param name="background">Runs the work.</param>
/// <param name="onFailure">Called when the disk refuses a request.</param>
internal sealed class WriteBehindQueue(long cachedBytes, Action<Action> background, Action<Exception> onFailure)
{
    public const long Unlimited = long.MaxValue;

    private readonly ConcurrentQueue<Chunk> _appended = new();
    private readonly Queue<Chunk> _cached = new();
    private long _cachedTotal;
    private int _scheduled;

    /// <summary>Queues appended bytes of a segment. Does not wait for the disk.</summary>
    public void Add(SegmentFile file, long position, int length)
    {
        _appended.Enqueue(new Chunk(file, position, length));
        if (Interlocked.Exchange(ref _scheduled, 1) == 0)
        {
            background(Work);
        }
    }

    private void Work()
    {
        do
        {
            while (_appended.TryDequeue(out Chunk chunk))
            {
                if (Guarded(chunk, static c => c.StartWriteBack()) && cachedBytes != Unlimited)
                {
                    _cached.Enqueue(chunk);
                    _cachedTotal += chunk.Length;
                }

                while (_cachedTotal > cachedBytes && _cached.TryDequeue(out Chunk oldest))
                {
                    _cachedTotal -= oldest.Length;
                    Guarded(oldest, static c => c.DropFromCache());
                }
            }

            Volatile.Write(ref _scheduled, 0);
        }
        while (!_appended.IsEmpty && Interlocked.Exchange(ref _scheduled, 1) == 0);
    }

    /// <summary>
    /// Reports a failure but does not try again, because this work is only a hint. If the disk is broken, the next
    /// append or flush fails too, and that is what counts.
    /// </summary>
    private bool Guarded(Chunk chunk, Func<Chunk, bool> work)
    {
        try
        {
            return work(chunk);
        }
        catch (Exception failure)
        {
            onFailure(failure);
            return false;
        }
    }

    private readonly record struct Chunk(SegmentFile File, long Position, int Length)
    {
        /// <summary>Returns false if the segment has been deleted in the meantime, and its pages with it.</summary>
        public bool StartWriteBack() => With(static (file, chunk) => file.StartWriteBack(chunk.Position, chunk.Length));

        public bool DropFromCache() => With(static (file, chunk) => file.DropFromCache(chunk.Position, chunk.Length));

        private bool With(Action<Disk.IDiskFile, Chunk> work)
        {
            if (!File.TryAcquire(out Disk.IDiskFile file))
            {
                return false;
            }

            try
            {
                work(file, this);
                return true;
            }
            finally
            {
                File.Release();
            }
        }
    }
}
