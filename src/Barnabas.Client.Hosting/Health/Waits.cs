namespace Barnabas.Client.Hosting.Health;

/// <summary>
/// The calls that a service or an outbox relay is waiting for. Clients retry for minutes before they throw, so a call that
/// merely takes long is reported too. Thread-safe.
/// </summary>
internal sealed class Waits(TimeProvider time)
{
    /// <summary>Longer than an ordinary change of a leader or a coordinator.</summary>
    public static readonly TimeSpan MaxQuietTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly LinkedList<Call> _calls = [];

    /// <summary>The oldest call that has failed and is being repeated; null if there is none.</summary>
    public Trouble? Failing
    {
        get
        {
            lock (_gate)
            {
                Call? call = _calls.FirstOrDefault(static call => call.Failure is not null);
                return call is null ? null : new Trouble($"cannot {call.Action}", call.Failure);
            }
        }
    }

    /// <summary>The oldest call, if it has taken <see cref="MaxQuietTime"/>.</summary>
    public Trouble? Overdue
    {
        get
        {
            lock (_gate)
            {
                if (_calls.First?.Value is not { } call)
                {
                    return null;
                }

                TimeSpan elapsed = time.GetElapsedTime(call.Start);
                return elapsed < MaxQuietTime ? null : new Trouble($"has waited {(long)elapsed.TotalSeconds} s to {call.Action}");
            }
        }
    }

    /// <summary>The wait lasts until the result is disposed.</summary>
    /// <param name="action">Continues "cannot", such as "commit its offsets".</param>
    public Call Begin(string action)
    {
        lock (_gate)
        {
            return _calls.AddLast(new Call(this, action, time.GetTimestamp())).Value;
        }
    }

    internal sealed class Call(Waits owner, string action, long start) : IDisposable
    {
        private volatile Exception? _failure;

        public string Action => action;

        public long Start => start;

        /// <summary>Why the last attempt has failed.</summary>
        public Exception? Failure { get => _failure; set => _failure = value; }

        public void Dispose()
        {
            lock (owner._gate)
            {
                owner._calls.Remove(this);
            }
        }
    }
}
