namespace Barnabas.Broker.Partitions;

/// <summary>
/// Prompts followers to fetch partitions that are waiting for their first fetch in a leader epoch. An earlier request of the follower may still be waiting for
/// records of other partitions, so it is completed early, repeatedly, until the follower knows of the partition. One timer serves all partitions of the broker.
/// Thread-safe.
/// </summary>
internal sealed class FollowerReminders(Action<int> hurry, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly SortedDictionary<int, Queue<Leadership>> _waiting = [];
    private readonly HashSet<(int Follower, Leadership Partition)> _known = [];
    private ITimer? _timer;
    private bool _isDisposed;

    /// <summary>Reminds a follower until it has fetched a partition. Call it without the partition's lock.</summary>
    public void Add(int follower, Leadership partition)
    {
        lock (_gate)
        {
            if (_isDisposed || !_known.Add((follower, partition)))
            {
                return;
            }

            bool isFirst = _waiting.TryAdd(follower, new());
            _waiting[follower].Enqueue(partition);
            _timer ??= StartTimer();
            if (!isFirst)
            {
                return;
            }
        }

        hurry(follower);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _timer?.Dispose();
        }
    }

    private ITimer StartTimer() => time.CreateTimer(static reminders => ((FollowerReminders)reminders!).Remind(), this, Interval, Timeout.InfiniteTimeSpan);

    private void Remind()
    {
        int[] followers;
        lock (_gate)
        {
            // One waiting partition is reason enough, so the others are not checked before their turn.
            foreach (var (follower, partitions) in _waiting.ToArray())
            {
                while (partitions.TryPeek(out var partition) && !partition.Followers.IsUnheard(follower))
                {
                    _known.Remove((follower, partitions.Dequeue()));
                }

                if (partitions.Count == 0)
                {
                    _waiting.Remove(follower);
                }
            }

            followers = [.. _waiting.Keys];
            _timer?.Dispose();
            _timer = followers.Length == 0 || _isDisposed ? null : StartTimer();
        }

        Array.ForEach(followers, hurry);
    }
}
