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

    /// <summary>The calls, oldest first.</summary>
    public WaitingWork[] Waiting
    {
        get
        {
            lock (_gate)
            {
                return [.. _calls.Select(WorkOf)];
            }
        }
    }

    /// <summary>The oldest call, if it has taken <see cref="MaxQuietTime"/>.</summary>
    public Trouble? Overdue => Array.Find(Waiting, static call => call.Waited >= MaxQuietTime)?.Reason;

    /// <summary>The wait lasts until the result is disposed.</summary>
    /// <param name="action">Continues "cannot", such as "commit its offsets".</param>
    public Call Begin(string action)
    {
        lock (_gate)
        {
            return _calls.AddLast(new Call(this, action, time.GetTimestamp())).Value;
        }
    }

    private WaitingWork WorkOf(Call call)
    {
        TimeSpan elapsed = time.GetElapsedTime(call.Start);
        Exception? failure = call.Failure;
        string text = failure is null ? $"has waited {(long)elapsed.TotalSeconds} s to {call.Action}" : $"cannot {call.Action}";
        return new WaitingWork(call, new Trouble(text, failure)) { Waited = elapsed };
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
