using Barnabas.Storage.Disk.Watching;
using Barnabas.Threading;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The flushes that bring replicas back into their ISRs. No commit waits for these flushes, so they queue here and not at
/// the disk, where they would delay the replicas that have joined already. Thread-safe.
/// </summary>
internal sealed class CatchUpFlushes(Threads threads, TimeProvider time)
{
    public const int MinAtOnce = 2;
    public const int MaxAtOnce = 32;

    /// <summary>A disk gets one more flush at once for each that is quicker than this, and one less for each other.</summary>
    public static readonly TimeSpan QuickFlush = TimeSpan.FromMilliseconds(150);

    private readonly Lock _gate = new();
    private readonly Dictionary<DiskActivity, Line> _lines = [];

    /// <summary>Runs a flush when its turn has come. The flush returns false if it was no longer needed.</summary>
    public async Task RunAsync(DiskActivity disk, Func<Task<bool>> flush)
    {
        await EnterAsync(disk).ConfigureAwait(false);
        long began = time.GetTimestamp();
        int change = 0;
        try
        {
            if (await flush().ConfigureAwait(false))
            {
                change = time.GetElapsedTime(began) < QuickFlush ? 1 : -1;
            }
        }
        finally
        {
            Leave(disk, change);
        }
    }

    private Task EnterAsync(DiskActivity disk)
    {
        lock (_gate)
        {
            if (!_lines.TryGetValue(disk, out Line? line))
            {
                line = new Line();
                _lines.Add(disk, line);
            }

            if (line.Running < line.AtOnce)
            {
                line.Running++;
                return Task.CompletedTask;
            }

            var turn = new Completion(threads);
            line.Waiting.Enqueue(turn);
            return turn.Task;
        }
    }

    private void Leave(DiskActivity disk, int change)
    {
        lock (_gate)
        {
            Line line = _lines[disk];
            line.Running--;
            line.AtOnce = Math.Clamp(line.AtOnce + change, MinAtOnce, MaxAtOnce);
            while (line.Running < line.AtOnce && line.Waiting.TryDequeue(out Completion turn))
            {
                line.Running++;
                turn.Complete();
            }

            // The next flushes may be of a more expensive kind, so they begin slowly again.
            if (line.Running == 0)
            {
                _lines.Remove(disk);
            }
        }
    }

    private sealed class Line
    {
        public Queue<Completion> Waiting { get; } = new();

        public int Running { get; set; }

        public int AtOnce { get; set; } = MinAtOnce;
    }
}
