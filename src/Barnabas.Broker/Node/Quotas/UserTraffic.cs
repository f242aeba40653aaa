using System.Collections.Concurrent;
using Barnabas.Broker.Metrics;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Broker.Quotas;

/// <summary>What each user has written and read on this node, and for how long quotas have held the user back. Thread-safe.</summary>
internal sealed class UserTraffic
{
    /// <summary>Stands for the users beyond the limit of series. No principal lacks a colon.</summary>
    private const string Others = "others";

    private readonly ConcurrentDictionary<string, Totals> _users = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private volatile int _room;

    public UserTraffic(Instruments instruments, int maxSeries)
    {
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

    public void Add(string principal, long written, long read, int throttledMs)
    {
        if (written > 0 || read > 0 || throttledMs > 0)
        {
            Totals totals = _users.TryGetValue(principal, out var known) ? known : Admit(principal);
            Interlocked.Add(ref totals.Written, written);
            Interlocked.Add(ref totals.Read, read);
            Interlocked.Add(ref totals.ThrottledMs, throttledMs);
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
    }
}
