using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// Decides what the producer sends, and when. Pure logic without I/O or clock: the loop that owns it polls it and reports events to it. It takes batches from
/// the accumulator, and requests actions in <see cref="SenderActions"/>. <see cref="BatchOutcomes"/> interprets the responses.
/// </summary>
internal sealed class SenderMachine
{
    private readonly SenderSettings _settings;
    private readonly RecordAccumulator _accumulator;
    private readonly Backoff _backoff;
    private readonly BatchOutcomes _outcomes;
    private readonly ProducerIdentityTracker _identity;
    private readonly List<PartitionSender> _partitions = [];
    private readonly Dictionary<int, BrokerSender> _brokers = [];
    private readonly List<BrokerSender> _filling = [];
    private readonly List<(PartitionSender Partition, long ReadyAtMs)> _almostReady = [];
    private readonly QueueLoads _loads;
    private readonly TransactionScope _transaction = new();
    private readonly SilentLeaders _silence;
    private int _first;

    public SenderMachine(SenderSettings settings, RecordAccumulator accumulator, Backoff backoff)
    {
        _settings = settings;
        _accumulator = accumulator;
        _backoff = backoff;
        _identity = new(backoff);
        _outcomes = new(settings, accumulator, backoff);
        _loads = new(settings);
        _silence = new(settings.SuspectAfterMs, settings.IsIdempotent);
    }

    /// <summary>Whether the producer is closing, so that no batch lingers.</summary>
    public bool IsClosing { get; set; }

    /// <summary>Why metadata requests fail; null while they succeed. Explains the timeout of batches that were never sent.</summary>
    public string? LastMetadataError { get; set; }

    /// <summary>Whether there are no unfinished batches.</summary>
    public bool IsIdle
    {
        get
        {
            TakeListed();
            return _partitions.TrueForAll(static partition => partition.IsEmpty);
        }
    }

    public void Poll(long nowMs, ClusterView view, SenderActions actions)
    {
        TakeListed();
        Expire(nowMs, actions);
        StartEpochs(actions);
        bool hasWork = Look(view);
        if (hasWork && _settings is { IsIdempotent: true, IsTransactional: false })
        {
            _identity.Poll(nowMs, actions);
        }

        while (Fill(nowMs, actions))
        {
            // A request holds only one batch per partition, so more batches need more requests.
        }

        _silence.Check(nowMs, _brokers.Values, actions);
        _loads.Update(nowMs, view, _partitions, _brokers);
        Unlist();
    }

    public void OnConnected(int broker)
    {
        BrokerSender sender = Broker(broker);
        sender.IsConnecting = false;
        sender.IsConnected = true;
        sender.IsAbandoned = false;
    }

    public void OnConnectFailed(int broker, long nowMs)
    {
        BrokerSender sender = Broker(broker);
        sender.IsConnecting = false;
        sender.IsConnected = false;
        sender.NotBeforeMs = Math.Max(sender.NotBeforeMs, nowMs + _backoff.After(1));
    }

    /// <summary>
    /// Fails the batches for a broker that refuses the client, instead of letting them time out. <paramref name="broker"/> is -1 for the partitions without a
    /// known leader, if the metadata request was refused.
    /// </summary>
    public void OnRefused(int broker, KafkaException refusal, SenderActions actions)
    {
        foreach (PartitionSender partition in _partitions)
        {
            while (partition.Leader == broker && partition.TakeExpired(long.MaxValue, out _) is { } batch)
            {
                BatchOutcomes.Fail(batch, refusal, actions);
            }
        }
    }

    public void OnProducerId(ProducerIdentity identity) => _identity.OnAnswer(identity);

    /// <summary>Continues with the id and epoch of the next transaction. The last one has ended, and nothing of it is left.</summary>
    /// <param name="identity">From the transaction's coordinator.</param>
    /// <param name="announces">Whether partitions must be added to the transaction before they are written to.</param>
    public void OnTransactionReady(ProducerIdentity identity, bool announces)
    {
        _transaction.Reset(announces);
        _outcomes.FirstRefusal = null;
        if (identity == _identity.Current)
        {
            return;
        }

        _identity.OnAnswer(identity);
        foreach (PartitionSender partition in _partitions)
        {
            if (partition.NeedsNewEpoch)
            {
                partition.StartEpoch(identity);
            }
        }
    }

    /// <summary>The coordinator has added these partitions to the transaction.</summary>
    public void OnAnnounced(IEnumerable<TopicPartition> partitions) => _transaction.OnAnnounced(partitions);

    /// <summary>Handles a failed request for a producer id. If retrying cannot help, all batches fail.</summary>
    public void OnProducerIdFailed(KafkaException error, long nowMs, SenderActions actions)
    {
        _identity.OnFailure(error, nowMs);
        if (!error.IsRetriable)
        {
            Abort(error, actions);
        }
    }

    /// <summary>Handles the outcome of a request, once those of all earlier requests to the broker are known.</summary>
    public void OnOutcome(ProduceCall call, in ProduceOutcome outcome, long nowMs, SenderActions actions)
    {
        call.Outcome = outcome;
        BrokerSender broker = Broker(call.Broker);
        while (broker.Unanswered.TryPeek(out ProduceCall? first) && first.Outcome is { } known)
        {
            broker.Unanswered.Dequeue();
            SilentLeaders.OnOutcome(broker, known, nowMs);
            Apply(first, known, broker, nowMs, actions);
        }
    }

    /// <summary>Adds all unfinished batches to a flush.</summary>
    public void Flush(FlushRequest flush)
    {
        TakeListed();
        foreach (PartitionSender partition in _partitions)
        {
            foreach (ProducerBatch batch in partition.UnderWay)
            {
                if (!batch.IsDone)
                {
                    flush.Add(batch);
                }
            }

            partition.Queue.AddTo(flush);
        }

        flush.CompleteIfEmpty();
    }

    /// <summary>Fails all batches. Those in flight are kept until their responses arrive.</summary>
    public void Abort(KafkaException reason, SenderActions actions)
    {
        TakeListed();
        foreach (PartitionSender partition in _partitions)
        {
            while (partition.TakeAny() is { } batch)
            {
                BatchOutcomes.Fail(batch, reason, actions);
            }

            foreach (ProducerBatch batch in partition.UnderWay)
            {
                if (!batch.IsDone)
                {
                    BatchOutcomes.Fail(batch, reason, actions);
                }
            }
        }
    }

    private void Apply(ProduceCall call, in ProduceOutcome outcome, BrokerSender broker, long nowMs, SenderActions actions)
    {
        if (outcome.Error is not null)
        {
            broker.IsConnected = false;
            actions.RefreshMetadata = true;
        }
        else if (outcome.Response is { ThrottleTimeMs: > 0 } throttled)
        {
            broker.NotBeforeMs = Math.Max(broker.NotBeforeMs, nowMs + throttled.ThrottleTimeMs);
            broker.NoGrowthBeforeMs = Math.Max(broker.NoGrowthBeforeMs, broker.NotBeforeMs + throttled.ThrottleTimeMs);
        }

        // A broker responds at once to a client that exceeds its quota, and makes the next requests wait instead.
        bool isSlow = (outcome.Error is not null && !outcome.IsUnsent)
            || outcome.Response is { ThrottleTimeMs: > 0 }
            || nowMs - call.SentAtMs > _settings.PromptMs;
        for (int i = 0; i < call.Count; i++)
        {
            _outcomes.OnAnswer(call[i], ResponseFor(call, i, outcome), isSlow, nowMs, actions);
        }
    }

    private static BatchResponse ResponseFor(ProduceCall call, int index, in ProduceOutcome outcome)
    {
        if (outcome.Error is { } error)
        {
            return new(error.Code) { Message = error.Message, IsUnsent = outcome.IsUnsent };
        }

        if (outcome.Response is not { } response)
        {
            return new(ErrorCode.None);
        }

        return call.ResponseFor(index, response) is { } answer ? new(answer) : new(ErrorCode.UnknownServerError) { Message = "The broker's response does not include the partition." };
    }

    /// <summary>Finds the leaders, and counts their waiting partitions; returns false if no batch waits.</summary>
    private bool Look(ClusterView view)
    {
        foreach (BrokerSender broker in _brokers.Values)
        {
            broker.WaitingPartitions = 0;
        }

        bool hasWork = false;
        foreach (PartitionSender partition in _partitions)
        {
            partition.Look(view);
            hasWork |= partition.Waiting > 0;
            if (partition is { Waiting: > 0, Leader: >= 0 })
            {
                Broker(partition.Leader).WaitingPartitions++;
            }
        }

        return hasWork;
    }

    private void TakeListed()
    {
        while (_accumulator.TryTakeListed(out PartitionQueue? queue))
        {
            _partitions.Add(queue.Sender ??= new(queue, _settings));
        }
    }

    private void Unlist()
    {
        for (int i = _partitions.Count - 1; i >= 0; i--)
        {
            PartitionSender partition = _partitions[i];
            if (partition.IsEmpty && !partition.NeedsNewEpoch && partition.Queue.TryUnlist())
            {
                _partitions[i] = _partitions[^1];
                _partitions.RemoveAt(_partitions.Count - 1);
            }
        }
    }

    private void Expire(long nowMs, SenderActions actions)
    {
        long createdMs = nowMs - _settings.DeliveryTimeoutMs;
        foreach (PartitionSender partition in _partitions)
        {
            long oldestMs;
            while (partition.TakeExpired(createdMs, out oldestMs) is { } batch)
            {
                batch.LastError ??= _identity.Failure ?? (LastMetadataError is { } trouble ? new(ErrorCode.NetworkException, trouble) : null);
                BatchOutcomes.Expire(batch, nowMs, actions);
            }

            if (oldestMs != long.MaxValue)
            {
                actions.WakeBy(oldestMs + _settings.DeliveryTimeoutMs);
            }
        }
    }

    private void StartEpochs(SenderActions actions)
    {
        bool isNeeded = false;
        foreach (PartitionSender partition in _partitions)
        {
            isNeeded |= partition is { NeedsNewEpoch: true, IsQuiet: true };
        }

        if (!isNeeded)
        {
            return;
        }

        if (_settings.IsTransactional)
        {
            // Only the coordinator gives a transactional producer its epochs, and only between transactions.
            KafkaException? cause = _outcomes.FirstRefusal;
            string message = cause is null
                ? "Records of the transaction were lost."
                : $"Another record of the transaction was refused: {cause.Message}";
            Abort(new KafkaException(ErrorCode.OutOfOrderSequenceNumber, message, cause), actions);
            return;
        }

        // Partitions whose sequence numbers are intact stay in the old epoch until their unfinished batches are done.
        ProducerIdentity next = _identity.Bump();
        foreach (PartitionSender partition in _partitions)
        {
            if (next.IsKnown && partition is { NeedsNewEpoch: true, IsQuiet: true })
            {
                partition.StartEpoch(next);
            }
        }
    }

    /// <summary>Fills and sends requests with at most one batch per partition; returns false if there was nothing to send.</summary>
    private bool Fill(long nowMs, SenderActions actions)
    {
        bool isUrgent = IsClosing || _accumulator.Memory.Waiting > 0;
        bool any = false;
        // Start with a different partition each time, so that a full request does not always leave out the same ones.
        _first = _partitions.Count == 0 ? 0 : (_first + 1) % _partitions.Count;
        for (int i = 0; i < _partitions.Count; i++)
        {
            PartitionSender partition = _partitions[(_first + i) % _partitions.Count];
            if (partition.Waiting == 0 || CanSendTo(partition, nowMs, actions) is not { } broker || !_transaction.Admits(partition.Partition, actions))
            {
                continue;
            }

            if (partition.TakeReady(_identity.Current, broker, nowMs, isUrgent, out long readyAtMs) is { } batch)
            {
                Add(broker, partition, batch, nowMs, actions);
                any = true;
            }
            else if (readyAtMs <= nowMs + _settings.EarlyMs)
            {
                _almostReady.Add((partition, readyAtMs));
            }
            else
            {
                actions.WakeBy(readyAtMs);
            }
        }

        TakeAlong(nowMs, actions);
        foreach (BrokerSender broker in _filling)
        {
            Send(broker, actions);
        }

        _filling.Clear();
        return any;
    }

    /// <summary>Adds the batches whose linger is almost over to the requests that leave anyway, as far as they have room.</summary>
    private void TakeAlong(long nowMs, SenderActions actions)
    {
        foreach (var (partition, readyAtMs) in _almostReady)
        {
            BrokerSender broker = Broker(partition.Leader);
            if (broker.Filling is { } call
                && partition.Queue.Topic.Target.Bytes <= _settings.MaxRequestSize - call.Bytes
                && partition.TakeReady(_identity.Current, broker, nowMs, isUrgent: true, out _) is { } batch)
            {
                Add(broker, partition, batch, nowMs, actions);
            }
            else
            {
                actions.WakeBy(readyAtMs);
            }
        }

        _almostReady.Clear();
    }

    private void Add(BrokerSender broker, PartitionSender partition, ProducerBatch batch, long nowMs, SenderActions actions)
    {
        if (!batch.IsSealed)
        {
            var codec = batch.Queue.Topic.Codec ?? _settings.Codec;
            batch.Seal(codec, codec == _settings.Codec ? _settings.CompressionLevel : null);
        }

        if (broker.Filling is { } full && full.Bytes + batch.Encoded.Length > _settings.MaxRequestSize)
        {
            // This may exceed the limit of requests in flight by one, because the batch has left its queue and its place in the order is fixed.
            Send(broker, actions);
        }

        if (broker.Filling is null)
        {
            broker.Filling = new(broker.Id) { Acks = _settings.Acks, TimeoutMs = _settings.RequestTimeoutMs, TransactionalId = _settings.TransactionalId, HighestVersion = _transaction.HighestProduceVersion, SentAtMs = nowMs };
            _filling.Add(broker);
        }

        broker.Filling.Add(batch, partition.TopicId);
        partition.OnSent(batch);
    }

    private static void Send(BrokerSender broker, SenderActions actions)
    {
        if (broker.Filling is { } call)
        {
            broker.Filling = null;
            broker.Unanswered.Enqueue(call);
            actions.Calls.Add(call);
        }
    }

    /// <summary>
    /// Returns the partition's leader if it can take a batch now; otherwise requests what is missing: metadata, a connection, or a wake-up after the back-off.
    /// </summary>
    private BrokerSender? CanSendTo(PartitionSender partition, long nowMs, SenderActions actions)
    {
        if (partition.Leader < 0)
        {
            actions.RefreshMetadata = true;
            actions.LeaderlessTopics.Add(partition.Partition.Topic);
            return null;
        }

        BrokerSender broker = Broker(partition.Leader);
        if (broker.NotBeforeMs > nowMs)
        {
            broker.StuckSinceMs ??= nowMs;
            actions.WakeBy(broker.NotBeforeMs);
            return null;
        }

        if (!broker.IsConnected)
        {
            broker.StuckSinceMs ??= nowMs;
            if (!broker.IsConnecting)
            {
                broker.IsConnecting = true;
                broker.QuietSinceMs = nowMs;
                actions.Connect.Add(broker.Id);
            }

            return null;
        }

        if (broker.Filling is null && broker.InFlight >= _settings.MaxInFlight)
        {
            return null;
        }

        broker.StuckSinceMs = null;
        return broker;
    }

    private BrokerSender Broker(int id)
    {
        if (!_brokers.TryGetValue(id, out BrokerSender? broker))
        {
            _brokers[id] = broker = new(id);
        }

        return broker;
    }
}
