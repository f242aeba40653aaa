using Barnabas.Broker.Fetching;
using Barnabas.Broker.Offsets;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Simulation.Replication;

/// <summary>Passes requests to the real handlers of one incarnation of a broker.</summary>
internal sealed class RequestHandlers(SimulatedBroker broker, SimulatedCluster cluster, PartitionTable table, StorageContext storage, Random random)
{
    private const int SessionSlots = 3;

    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(1);

    private readonly FetchHandler _fetch = new(new(table), new(SessionSlots, storage.Time, random), new(NullLogger<FetchDownConverter>.Instance), int.MaxValue, storage.Time);
    private readonly ProduceHandler _produce = new(table);
    private readonly ListOffsetsHandler _offsets = new(table);

    public void Serve(FetchRequest request, Action<FetchResponse> reply)
    {
        if (cluster.Mistake == Mistake.ServeUncommitted && request.ReplicaState.ReplicaId < 0)
        {
            request.ReplicaState.ReplicaId = -2;
        }

        _ = AnswerAsync<FetchResponse>(_fetch, request, response =>
        {
            foreach (var data in response.Responses.SelectMany(static topic => topic.Partitions))
            {
                data.Records = new(BytesOf(data.Records));
            }

            reply(response);
        });
    }

    public void Serve(ListOffsetsRequest request, Action<ListOffsetsResponse> reply) => _ = AnswerAsync(_offsets, request, reply);

    public void Serve(ProduceRequest request, Action<ProduceResponse> reply)
    {
        if (cluster.Mistake == Mistake.AcknowledgeEarly)
        {
            request.Acks = 1;
        }

        _ = AnswerAsync(_produce, request, reply);
    }

    /// <summary>Appends under the rules of acks=all. Stands in for the handlers of transactional records and markers, which need a coordinator.</summary>
    public void Serve(int index, Func<Partition, AppendResult> append, Action<AppendResponse> reply) => _ = AnswerAsync(reply, async () =>
    {
        var error = table.Find(SimulatedCluster.Topic, index, out var partition);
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
            var context = new RequestContext(handler.Key, handler.HighestVersion, 1, "simulation", new("PLAINTEXT", null)) { Threads = storage.Threads };
            return await handler.HandleAsync(context, body.WrittenMemory.ToArray()).ConfigureAwait(false) as TResponse;
        });

    /// <summary>Before a broker has joined, it does not listen.</summary>
    private async Task AnswerAsync<TResponse>(Action<TResponse> reply, Func<Task<TResponse?>> handle)
        where TResponse : class
    {
        try
        {
            if (broker.HasJoined && await handle().ConfigureAwait(false) is { } response)
            {
                reply(response);
            }
        }
        catch (Exception failure)
        {
            cluster.Fail(failure);
        }
    }
}
