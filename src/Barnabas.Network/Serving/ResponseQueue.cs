using Barnabas.Network.Frames;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;

namespace Barnabas.Network.Serving;

/// <summary>
/// The unanswered requests of one connection, in order, and the loop that sends their responses. The receive loop adds requests, and any thread may complete
/// them. The thread that completes the request at the head of the queue also sends, unless another thread is sending already, or the receive loop holds
/// responses back because more requests are ready and several responses can then be sent together. Thread-safe: one short lock.
/// </summary>
internal sealed class ResponseQueue(FrameSender sender, SocketServerOptions options, NetworkMetrics metrics, Action<CloseCause, string, Exception?> close)
{
    private const int MaxBatch = 64;

    private readonly Lock _gate = new();

    // The batch, its frames and its size belong to the current sender; the lock guards everything else.
    private readonly List<InboundRequest> _batch = [];
    private readonly List<MessageWriter> _frames = [];
    private InboundRequest? _head;
    private InboundRequest? _tail;
    private int _inFlight;

    /// <summary>The limit for the request that the receive loop reads next.</summary>
    private int _maxInFlight;
    private int _heldBack;
    private long _unsentBytes;
    private long _batchBytes;
    private long _unreadBytes;
    private long _batchMemory;
    private long _unreadSourceBytes;
    private long _batchSourceMemory;
    private bool _holding;
    private bool _sending;
    private bool _aborted;
    private Completion? _room;
    private Completion? _drained;
    private Completion? _turn;

    /// <summary>Whether the request at the head of the queue is still being processed.</summary>
    public bool IsProcessing
    {
        get
        {
            lock (_gate)
            {
                return _head is { Outcome: RequestOutcome.Pending };
            }
        }
    }

    /// <summary>The memory of the responses that are ready, but not read yet.</summary>
    public long UnreadBytes => Volatile.Read(ref _unreadBytes);

    /// <summary>The part of <see cref="UnreadBytes"/> that sources of records hold.</summary>
    public long UnreadSourceBytes => Volatile.Read(ref _unreadSourceBytes);

    private bool HasRoom => _aborted || (_inFlight < _maxInFlight && _unsentBytes < options.MaxUnsentBytesPerConnection);

    /// <inheritdoc cref="FrameSender.MemoryOf"/>
    public long MemoryOf(MessageWriter response) => sender.MemoryOf(response);

    /// <summary>Adds a request, and holds responses back until <see cref="Release"/>. Called by the receive loop only.</summary>
    public void Enqueue(InboundRequest request)
    {
        lock (_gate)
        {
            _holding = true;
            _inFlight++;
            if (_tail is null)
            {
                _head = request;
            }
            else
            {
                _tail.Next = request;
            }

            _tail = request;
        }
    }

    /// <summary>Returns null if another request may be read, otherwise a task that completes when there is room.</summary>
    /// <param name="isSmallWrite">Whether that request is known to be a small produce request.</param>
    public Task? WaitForRoom(bool isSmallWrite)
    {
        Task room;
        lock (_gate)
        {
            _maxInFlight = isSmallWrite ? options.MaxSmallWritesInFlightPerConnection : options.MaxInFlightPerConnection;
            if (HasRoom)
            {
                return null;
            }

            room = (_room ??= new Completion(options.Threads)).Task;
        }

        Release();
        return room;
    }

    /// <summary>
    /// Returns null if no request is pending that <see cref="RequestOrder.IsAwaited"/>, otherwise a task that completes when
    /// none is, or the connection is gone. Called by the receive loop only.
    /// </summary>
    public Task? WaitForAwaited()
    {
        lock (_gate)
        {
            return !_aborted && HasAwaited() ? (_turn ??= new Completion(options.Threads)).Task : null;
        }
    }

    /// <summary>Stops holding responses back. Called when the receive loop is about to wait.</summary>
    public void Release()
    {
        lock (_gate)
        {
            _holding = false;
            if (!StartSending())
            {
                return;
            }
        }

        _ = SendAsync();
    }

    public void Completed(InboundRequest request, RequestOutcome outcome)
    {
        bool hasHeldEnough;
        lock (_gate)
        {
            hasHeldEnough = _holding;
            request.Outcome = outcome;
            if (_turn is { } turn && !HasAwaited())
            {
                _turn = null;
                turn.Complete();
            }

            if (!_aborted)
            {
                _unsentBytes += request.Response?.Position ?? 0;
                _unreadBytes += request.ResponseMemory;
                _unreadSourceBytes += request.SourceMemory;
                if ((_holding && ++_heldBack < options.MaxCoalescedResponses) || !StartSending())
                {
                    return;
                }

                request = null!;
            }
        }

        if (request is not null)
        {
            request.DisposeResponse();
        }
        else if (hasHeldEnough)
        {
            _ = SendAsync();
        }
        else
        {
            // A follower's fetch may commit several requests of this connection, whose responses then leave together.
            WakeUps.Run(static queue => _ = ((ResponseQueue)queue).SendAsync(), this);
        }
    }

    /// <summary>Completes when every request so far has had its response sent, or the connection is gone.</summary>
    public Task DrainAsync()
    {
        lock (_gate)
        {
            if (_inFlight == 0 || _aborted)
            {
                return Task.CompletedTask;
            }

            return (_drained ??= new Completion(options.Threads)).Task;
        }
    }

    /// <summary>Stops sending. Responses that are completed later are disposed at once.</summary>
    public void Abort()
    {
        InboundRequest? request;
        lock (_gate)
        {
            if (_aborted)
            {
                return;
            }

            _aborted = true;
            request = _head;
            _head = _tail = null;
            _room?.Complete();
            _turn?.Complete();
            _turn = null;
            _drained?.Complete();
        }

        for (; request is not null; request = request.Next)
        {
            // A pending request finds the queue aborted when it is completed, and disposes its response then.
            if (request.Outcome != RequestOutcome.Pending)
            {
                request.DisposeResponse();
            }
        }
    }

    private bool HasAwaited()
    {
        for (InboundRequest? request = _head; request is not null; request = request.Next)
        {
            if (request.Outcome == RequestOutcome.Pending && RequestOrder.IsAwaited(request.Memory.Key))
            {
                return true;
            }
        }

        return false;
    }

    private bool StartSending()
    {
        if (_sending || _head is not { Outcome: not RequestOutcome.Pending })
        {
            return false;
        }

        _heldBack = 0;
        return _sending = true;
    }

    private async Task SendAsync()
    {
        try
        {
            while (TakeBatch())
            {
                if (_frames.Count > 0)
                {
                    await sender.SendAsync(_frames).ConfigureAwait(false);
                }

                DisposeBatch();
                if (_batch[^1].CloseReason is { } reason)
                {
                    close(CloseCause.Processor, reason, null);
                }
            }
        }
        catch (Exception e)
        {
            DisposeBatch();
            close(CloseCause.SendFailed, e.Message, e);
        }
    }

    /// <summary>Moves the completed requests at the front into the batch. If there are none, stops sending and returns false.</summary>
    private bool TakeBatch()
    {
        string? closeReason;
        lock (_gate)
        {
            Forget(_batch);
            while (_batch.Count < MaxBatch && _head is { Outcome: RequestOutcome.Response or RequestOutcome.NoResponse } request)
            {
                _head = request.Next;
                if (_head is null)
                {
                    _tail = null;
                }

                _batch.Add(request);
                if (request.Response is { } response)
                {
                    _frames.Add(response);
                }

                if (request.CloseReason is not null)
                {
                    break;
                }
            }

            if (_batch.Count > 0)
            {
                return true;
            }

            closeReason = _head is { Outcome: RequestOutcome.Close } closing ? closing.CloseReason : null;
            _sending = false;
        }

        if (closeReason is not null)
        {
            close(CloseCause.Processor, closeReason, null);
        }

        return false;
    }

    private void Forget(List<InboundRequest> sent)
    {
        if (sent.Count == 0)
        {
            return;
        }

        _inFlight -= sent.Count;
        _unsentBytes -= _batchBytes;
        _unreadBytes -= _batchMemory;
        _unreadSourceBytes -= _batchSourceMemory;
        sent.Clear();
        if (_room is { } room && HasRoom)
        {
            room.Complete();
            _room = null;
        }

        if (_inFlight == 0)
        {
            _drained?.Complete();
        }
    }

    private void DisposeBatch()
    {
        long total = 0;
        _batchBytes = 0;
        _batchMemory = 0;
        _batchSourceMemory = 0;
        foreach (InboundRequest request in _batch)
        {
            if (request.Response is not { } response)
            {
                continue;
            }

            total += response.TotalLength;
            _batchBytes += response.Position;
            _batchMemory += request.ResponseMemory;
            _batchSourceMemory += request.SourceMemory;
            request.DisposeResponse();
        }

        _frames.Clear();
        metrics.Sent(total);
    }
}
