using System.Collections.Concurrent;
using Barnabas.Broker.Metrics;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Broker.Quotas;

/// <summary>What each user has written and read on this node, and for how long quotas have held the user back. Thread-safe.</summary>
internal sealed class UserTraffic
{
    /// <summary>Stands for the users beyond the limit of series. No principal lacks a colon.</summary>
    private const string Others = "others";

    private const string ConsoleClientId = "barnabas-console";

    private readonly ConcurrentDictionary<string, Totals> _users = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly long _started;
    private volatile int _room;

    public UserTraffic(Instruments instruments, int maxSeries, TimeProvider time)
    {
        _time = time;
        _started = time.GetTimestamp();
        _room = maxSeries - 1;
        Declare("written.bytes", "Bytes of a user's produce requests, as quotas count them.", static user => user.Written);
        Declare("read.bytes", "Bytes of records sent to a user's consumers.", static user => user.Read);
        Declare("throttled.ms", "Milliseconds for which quotas have held a user back.", static user => user.ThrottledMs);

        void Declare(string name, string description, Func<Totals, long> read) => instruments.Totals(
            $"barnabas.user.{name}", description, () => _users.Select(user => Instruments.Series(read(user.Value), "principal", user.Key)));
    }

    public IEnumerable<UsageReply.UserUsage> Read() => _users.Select(static user => new UsageReply.UserUsage
    {
        Principal = user.Key,
        WrittenBytes = Interlocked.Read(ref user.Value.Written),
        ReadBytes = Interlocked.Read(ref user.Value.Read),
        ThrottledMs = Interlocked.Read(ref user.Value.ThrottledMs),
    });

    public void Add(string principal, string? clientId, long written, long read, int throttledMs)
    {
        if (written > 0 || read > 0 || throttledMs > 0)
        {
            // Pages read records by themselves. That traffic is kept apart, not dropped, because any client can take this id.
            string name = clientId == ConsoleClientId ? $"{principal} (console)" : principal;
            Totals totals = _users.TryGetValue(name, out var known) ? known : Admit(name);
            Interlocked.Add(ref totals.Written, written);
            Interlocked.Add(ref totals.Read, read);
            if (throttledMs > 0)
            {
                AddDelay(totals, throttledMs);
            }
        }
    }

    /// <summary>Adds the part of a delay that no other covers, because a user's connections are held back at the same time.</summary>
    private void AddDelay(Totals totals, int delayMs)
    {
        long nowMs = (long)_time.GetElapsedTime(_started).TotalMilliseconds;
        lock (totals.Gate)
        {
            long fromMs = Math.Max(nowMs, totals.ThrottledUntilMs);
            totals.ThrottledUntilMs = Math.Max(fromMs, nowMs + delayMs);
            Interlocked.Add(ref totals.ThrottledMs, totals.ThrottledUntilMs - fromMs);
        }
    }

    private Totals Admit(string principal)
    {
        if (_room > 0)
        {
            lock (_gate)
            {
                if (_room > 0 && _users.TryAdd(principal, new Totals()))
                {
                    _room--;
                }
            }
        }

        return _users.TryGetValue(principal, out var admitted) ? admitted : _users.GetOrAdd(Others, static _ => new Totals());
    }

    private sealed class Totals
    {
        public long Written;
        public long Read;
        public long ThrottledMs;
        public long ThrottledUntilMs;

        public Lock Gate { get; } = new();
    }
}
