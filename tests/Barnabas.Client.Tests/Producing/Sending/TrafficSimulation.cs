using System.Collections.Immutable;
using Barnabas.Client.Clusters;
using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Producing.Sending;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Tests.Producing.Sending;

/// <summary>
/// Callers, the sender's machine and one healthy broker, in a virtual time that is finer than the machine's clock. It
/// counts what a load costs. Unlike <see cref="SenderSimulation"/>, it has callers that wait for their outcomes.
/// </summary>
internal sealed class TrafficSimulation
{
    private const string Topic = "t";
    private const int Broker = 1;

    private readonly Random _random;
    private readonly int _partitions;
    private readonly RecordAccumulator _accumulator;
    private readonly SenderMachine _machine;
    private readonly ClusterView _view;
    private readonly SenderActions _actions = new();
    private readonly DeliveryReporter _reporter = new(null, NullLogger.Instance);
    private readonly RecordScratch _scratch = new();
    private readonly PriorityQueue<Action, double> _events = new();
    private double _nowMs;

    public TrafficSimulation(ProducerOptions options, int seed = 1, int partitions = 6)
    {
        _random = new(seed);
        _partitions = partitions;
        _accumulator = new(options, new Random(seed), () => (long)_nowMs, static () => { });
        _machine = new(new SenderSettings(options), _accumulator, new Backoff(100, 100, new Random(seed)));
        _machine.OnConnected(Broker);
        _machine.OnProducerId(new ProducerIdentity(1000, 0));
        var leaders = Enumerable.Range(0, partitions).Select(static id => new PartitionView(id, Broker, 0, [Broker], [Broker], [], default));
        _view = ClusterView.Empty with
        {
            Brokers = ImmutableDictionary<int, BrokerNode>.Empty.Add(Broker, new BrokerNode(Broker, "a", 1)),
            Topics = ImmutableDictionary<string, TopicView>.Empty.Add(Topic, new TopicView(Topic, Guid.Empty, false, [.. leaders])),
        };
    }

    public double RoundTripMs { get; init; } = 0.1;

    /// <summary>The throttle time in each response.</summary>
    public int ThrottleMs { get; set; }

    /// <summary>What the load has cost since the last <see cref="Run"/> began.</summary>
    public Costs Last { get; private set; } = new();

    /// <summary>Awaited sends that arrive at random, whatever has become of the earlier ones.</summary>
    public TrafficSimulation AddStream(double perSecond, double forMs = double.MaxValue) =>
        AddStream(() => Exponential(1000 / perSecond), forMs);

    public TrafficSimulation AddStream(Func<double> gapMs, double forMs = double.MaxValue)
    {
        double endMs = _nowMs + forMs;
        After(gapMs(), Arrive);
        return this;

        void Arrive()
        {
            if (_nowMs < endMs)
            {
                Await(static () => { });
                After(gapMs(), Arrive);
            }
        }
    }

    /// <summary>Callers that await a send, work for a random time with this mean, and begin again.</summary>
    public TrafficSimulation AddCallers(int count, double workMs = 0.02)
    {
        for (int i = 0; i < count; i++)
        {
            Work();
        }

        return this;

        void Work() => After(Exponential(workMs), () => Await(Work));
    }

    /// <summary>Sends a record that nobody awaits.</summary>
    public void Send(double afterMs, int partition, int bytes = 100) => After(afterMs, () => Append(partition, bytes, null));

    public Costs Run(double ms)
    {
        Last = new();
        double endMs = _nowMs + ms;
        while (true)
        {
            double eventMs = _events.TryPeek(out _, out double atMs) ? atMs : double.MaxValue;
            double wakeMs = _actions.WakeAtMs;
            _nowMs = Math.Min(endMs, Math.Min(eventMs, wakeMs));
            if (_nowMs >= endMs)
            {
                return Last;
            }

            _actions.Clear();
            if (eventMs <= wakeMs)
            {
                _events.Dequeue()();
            }

            _machine.Poll((long)_nowMs, _view, _actions);
            _actions.Calls.ForEach(Transmit);
            _actions.Ended.ForEach(Report);
        }
    }

    private void Await(Action then)
    {
        double sentMs = _nowMs;
        var delivery = new TaskCompletionSource<RecordMetadata>();
        delivery.Task.ContinueWith(_ => OnDelivered(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        Append(_random.Next(_partitions), 100, delivery);

        void OnDelivered()
        {
            Last.Lingered += _nowMs - sentMs > (2 * RoundTripMs) + 0.5 ? 1 : 0;
            then();
        }
    }

    private void Append(int partition, int bytes, object? receiver)
    {
        _scratch.Encode<object?, byte[]?>(new(Topic, partition, 0, null, new byte[bytes]), 0, Serializers.Null, Serializers.Bytes);
        int reserved = 0;
        Assert.True(_accumulator.TryAppend(_scratch, receiver, _accumulator.Topic(Topic), _view.Topics[Topic], partition, ref reserved));
    }

    private void Transmit(ProduceCall call)
    {
        var topic = new ProduceResponse.TopicProduceResponse { Name = Topic };
        Last.Requests++;
        for (int i = 0; i < call.Count; i++)
        {
            Last.Batches++;
            Last.Records += call[i].Count;
            Last.LargestBatchBytes = Math.Max(Last.LargestBatchBytes, call[i].Size);
            topic.PartitionResponses.Add(new() { Index = call[i].Queue.Partition.Partition });
        }

        var response = new ProduceResponse { Responses = [topic], ThrottleTimeMs = ThrottleMs };
        After(RoundTripMs, () => _machine.OnOutcome(call, new ProduceOutcome(response, null), (long)_nowMs, _actions));
    }

    private void Report(CompletedBatch ended)
    {
        Assert.Null(ended.Error);
        _reporter.Report(ended);
        _accumulator.Memory.Release(_accumulator.Return(ended.Batch));
    }

    private double Exponential(double mean) => -mean * Math.Log(1 - _random.NextDouble());

    private void After(double ms, Action happens) => _events.Enqueue(happens, _nowMs + ms);

    internal sealed record Costs
    {
        public int Records { get; set; }

        public int Batches { get; set; }

        public int Requests { get; set; }

        public int LargestBatchBytes { get; set; }

        /// <summary>The awaited records that took longer than the request ahead of them and their own explain.</summary>
        public int Lingered { get; set; }

        /// <summary>Measured with lz4 and JSON of 250 bytes: a record takes 125 bytes, and its batch 165 more.</summary>
        public double StoredBytesPerRecord => 125 + (165.0 * Batches / Records);
    }
}
