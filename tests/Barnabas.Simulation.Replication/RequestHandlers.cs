using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Requests;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Context;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Simulation.Replication;

/// <summary>Passes requests to the real handlers of one incarnation of a broker.</summary>
internal sealed class RequestHandlers
{
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(1);

    private readonly SimulatedBroker _broker;
    private readonly SimulatedCluster _cluster;
    private readonly PartitionTable _table;
    private readonly StorageContext _storage;
    private readonly FetchHandler _fetch;
    private readonly ProduceHandler _produce;
    private readonly ListOffsetsHandler _offsets;

    public RequestHandlers(SimulatedBroker broker, SimulatedCluster cluster, PartitionTable table, StorageContext storage, Random random)
    {
        (_broker, _cluster, _table, _storage) = (broker, cluster, table, storage);

        // With few slots, abandoned sessions soon leave no room for new ones.
        var sessions = new FetchSessionCache(random.Next(4) == 0 ? 3 : 1000, MemoryBudget.Unlimited(), storage.Time, random);
        var throttle = new ReplicationThrottle(new(samples: 11, sampleMs: 1000), storage.Time);
        var converter = new FetchDownConverter(NullLogger<FetchDownConverter>.Instance);
        _fetch = new(table, sessions, converter, new(broker.ActiveEpochOf), throttle, new(() => broker.Image), int.MaxValue, storage.Time);
        _produce = new(
            table,
            new WriteHold(new OneThread(broker.Post)),
            static (_, _) => throw new InvariantException("a produce request has transactional records"),
            static (_, _, _) => throw new InvariantException("a topic has schemas"),
            new(static () => MetadataImage.Empty),
            new StalledAppends(new OneThread(broker.Post), storage.Time, queuedRequests: int.MaxValue, queuedBytes: -1),
            new RefusedSequences(MemoryBudget.Unlimited()),
            static (_, _) => true);
        (_offsets, Witness) = (new(table), new(broker, cluster, sessions));
    }

    public FetchWitness Witness { get; }

    public void Serve(FetchRequest request, Action<FetchResponse> reply)
    {
        if (_cluster.Mistake == Mistake.ServeUncommitted && request.ReplicaState.ReplicaId < 0)
        {
            request.ReplicaState.ReplicaId = -2;
        }

        if (!_broker.HasJoined)
        {
            return;
        }

        _cluster.SlowFlushes?.Filter(request, _broker.Id);
        var poll = Witness.OnRequest(request);
        _ = AnswerAsync<FetchResponse>(_fetch, request, response =>
        {
            Witness.OnResponse(poll, response);
            foreach (var data in response.Responses.SelectMany(static topic => topic.Partitions))
            {
                data.Records = new(BytesOf(data.Records));
            }

            reply(response);
        });
    }

    public void Confirm(FetchRequest request) =>
        _ = AnswerAsync<FetchResponse>(_fetch, request, static _ => throw new InvariantException("a confirmation has got a response"));

    public void Serve(ListOffsetsRequest request, Action<ListOffsetsResponse> reply) => _ = AnswerAsync(_offsets, request, reply);

    public void Serve(ProduceRequest request, Action<ProduceResponse> reply)
    {
        if (_cluster.Mistake == Mistake.AcknowledgeEarly)
        {
            request.Acks = 1;
        }

        _ = AnswerAsync(_produce, request, reply);
    }

    /// <summary>Appends under the rules of acks=all. Stands in for the handlers of transactional records and markers, which need a coordinator.</summary>
    public void Serve(int index, Func<Partition, AppendResult> append, Action<AppendResponse> reply) => _ = AnswerAsync(reply, async () =>
    {
        var error = _table.Find(SimulatedCluster.Topic, index, out var partition);
        if (partition is not { HasEnoughInSyncReplicas: true })
        {
            return new(partition is null ? error : ErrorCode.NotEnoughReplicas, -1);
        }

        var appended = append(partition);
        error = appended.ErrorCode != ErrorCode.None ? appended.ErrorCode : await partition.WhenCommittedAsync(appended, CommitTimeout).ConfigureAwait(false);
        return new AppendResponse(error, appended.BaseOffset);
    });

    private static byte[] BytesOf(RecordData records)
    {
        if (records.Source is not FileRegionSource file)
        {
            return records.IsNull ? [] : records.Memory.ToArray();
        }

        using (file)
        {
            byte[] bytes = new byte[file.Length];
            return file.Read(0, bytes) == bytes.Length ? bytes : throw new InvariantException("a log file ends within its records");
        }
    }

    /// <summary>Requests go through their bytes, as in a connection.</summary>
    private Task AnswerAsync<TResponse>(IApiHandler handler, IRequest request, Action<TResponse> reply)
        where TResponse : class => AnswerAsync(reply, async () =>
        {
            using var body = new MessageWriter();
            request.Encode(body, handler.HighestVersion);
            var context = new RequestContext(handler.Key, handler.HighestVersion, 1, "simulation", new("PLAINTEXT", null), origin: null, _storage.Threads);
            return await handler.HandleAsync(context, body.WrittenMemory.ToArray()).ConfigureAwait(false) as TResponse;
        });

    /// <summary>Before a broker has joined, it does not listen.</summary>
    private async Task AnswerAsync<TResponse>(Action<TResponse> reply, Func<Task<TResponse?>> handle)
        where TResponse : class
    {
        try
        {
            if (_broker.HasJoined && await handle().ConfigureAwait(false) is { } response)
            {
                reply(response);
            }
        }
        catch (Exception failure)
        {
            _cluster.Fail(failure);
        }
    }
}
