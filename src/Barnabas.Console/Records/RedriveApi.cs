using System.Net;
using Barnabas.Broker.Requests;
using Barnabas.Client.Errors;
using Barnabas.Client.Redriving;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>The calls that put dead letters back. They run clients inside the node, so only one runs at a time, and its size is limited. Thread-safe.</summary>
internal sealed class RedriveApi
{
    private const int MaxRecords = 10_000, MaxBytes = 64 << 20;

    /// <summary>For the fetches and the transaction in flight.</summary>
    private const int ClientBytes = 8 << 20;

    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _turn = new(1);

    public Task<object> PreviewAsync(ApiCall call) => InTurnAsync(call, async redrive =>
    {
        var plan = await redrive.PlanAsync(call.Aborted);
        var kinds = plan.Kinds.Select(static kind => new Fields
        {
            ["failure"] = kind.Failure,
            ["topic"] = kind.Topic,
            ["records"] = kind.Records,
        });
        return new Fields
        {
            ["target"] = plan.DefaultTarget,
            ["ends"] = plan.Ends,
            ["records"] = plan.Records,
            ["strays"] = plan.Strays,
            ["old"] = plan.Old,
            ["isCut"] = plan.IsCut,
            ["kinds"] = kinds,
        };
    });

    /// <summary>Takes the topic and the ends that the user saw in the preview.</summary>
    public async Task<object> RunAsync(ApiCall call)
    {
        var confirmed = await call.ReadAsync<Confirmation>();
        return await InTurnAsync(call, async redrive =>
        {
            bool isStopped = false;
            call.Action.Done = () => redrive.Copied;
            try
            {
                await redrive.RunAsync(confirmed.Ends, confirmed.Target, call.Aborted);
            }
            catch (OperationCanceledException) when (call.Action.IsStopped && redrive.Copied > 0)
            {
                isStopped = true;
            }

            call.Session.Surveys.Outdate();
            return new Fields { ["records"] = redrive.Copied, ["isStopped"] = isStopped };
        });
    }

    private async Task<object> InTurnAsync(ApiCall call, Func<Redrive, Task<object>> work)
    {
        var memory = new ReadMemory(call.Memory, call.Aborted);
        Redrive redrive = new(call.Admin, call.Session.Options, call["topic"])
        {
            Limit = (MaxRecords, MaxBytes),
            OpenBatch = (batch, _) => Open(memory, batch),
        };
        if (!await _turn.WaitAsync(TurnTimeout, call.Aborted))
        {
            throw new Refusal("This node is busy with another redrive. Try again later.", HttpStatusCode.ServiceUnavailable);
        }

        try
        {
            await call.Memory.GrowAsync(ClientBytes, call.Aborted);
            object result = await work(redrive);
            call.Audit?.Note(Right.ReadTopic, call["topic"], isAllowed: true);
            return result;
        }
        catch (RecordDeserializationException unreadable)
        {
            throw new Refusal(
                $"The console cannot read offset {unreadable.Offset} of {unreadable.TopicPartition}; try barnabas redrive. {unreadable.InnerException?.Message}");
        }
        finally
        {
            call.Memory.ForceResize(0);
            _turn.Release();
        }
    }

    /// <summary>Applies the limits of a search before the consumer copies a record.</summary>
    private static BatchRecords Open(ReadMemory memory, ReadOnlyMemory<byte> batch)
    {
        var records = memory.Open(batch);
        try
        {
            foreach (ref readonly var record in records)
            {
                FoundRecord.CheckHeaders(record);
            }

            return records;
        }
        catch
        {
            records.Dispose();
            throw;
        }
    }

    internal sealed record Confirmation(string Target, Dictionary<int, long> Ends);
}
