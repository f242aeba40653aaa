using System.Runtime.CompilerServices;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Testing.Fakes;

namespace Barnabas.Testing.Clusters;

/// <summary>
/// Intercepts all client requests to a broker. It holds them while the broker is paused, substitutes scripted responses, and wakes up waiters when a request
/// may have changed the state. Lives as long as its cluster. Thread-safe.
/// </summary>
/// <param name="brokerId">The broker.</param>
/// <param name="replies">The scripted responses of the whole cluster.</param>
/// <param name="aborts">The aborts that the test has asked for.</param>
/// <param name="progress">Notified of each response.</param>
/// <param name="time">The cluster's clock.</param>
internal sealed class RequestTap(int brokerId, FakeScript replies, TransactionAborts aborts, ClusterProgress progress, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Queue<TaskCompletionSource> _held = new();
    private readonly ConditionalWeakTable<ClientConnection, StrongBox<int>> _numbers = [];
    private readonly long _started = time.GetTimestamp();
    private CancellationTokenSource _run = new();
    private volatile bool _paused;
    private int _connections;

    public int BrokerId => brokerId;

    public FakeScript Replies => replies;

    public TransactionAborts Aborts => aborts;

    public TimeProvider Time => time;

    public TimeSpan Elapsed => time.GetElapsedTime(_started);

    /// <summary>Cancelled when the broker stops, so that nobody waits for a response that a script holds back.</summary>
    public CancellationToken Run => Volatile.Read(ref _run).Token;

    public IApiHandler Decorate(IApiHandler handler) => new TappedHandler(this, handler);

    public void Begin() => Volatile.Write(ref _run, new());

    public void End()
    {
        Volatile.Read(ref _run).Cancel();
        Resume();
    }

    public void Pause()
    {
        lock (_gate)
        {
            _paused = true;
        }
    }

    /// <summary>Releases the held requests in order of arrival, because requests of one connection must not overtake each other.</summary>
    public void Resume()
    {
        while (true)
        {
            TaskCompletionSource? next;
            lock (_gate)
            {
                if (!_held.TryDequeue(out next))
                {
                    _paused = false;
                    return;
                }
            }

            next.SetResult();
        }
    }

    /// <summary>Complete unless the broker is paused. If it is, the continuation runs within <see cref="Resume"/>.</summary>
    public Task PassAsync()
    {
        if (!_paused)
        {
            return Task.CompletedTask;
        }

        lock (_gate)
        {
            if (!_paused)
            {
                return Task.CompletedTask;
            }

            var held = new TaskCompletionSource();
            _held.Enqueue(held);
            return held.Task;
        }
    }

    public void Answered(ApiKey key) => progress.Answered(key);

    /// <summary>The number of a connection, counted from 1 in the order in which they are first seen.</summary>
    public int NumberOf(ClientConnection connection) => _numbers.GetValue(connection, _ => new(Interlocked.Increment(ref _connections))).Value;
}
