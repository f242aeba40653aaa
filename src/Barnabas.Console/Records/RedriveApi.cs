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

    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(10), MaxSearch = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The offsets of each partition that no longer wait.</summary>
    public static async Task<object> ProgressAsync(ApiCall call) =>
        from partition in await new Redrive(call.Admin, call.Session.Options, call["topic"]).ProgressAsync(call.Aborted)
        let progress = partition.Progress
        select new Fields
        {
            ["partition"] = partition.Index,
            ["waiting"] = partition.Waiting,
            ["start"] = progress.Start,
            ["ranges"] = progress.Ranges.Select(static range => new object[] { range.From, range.To }),
            ["unknownBefore"] = progress.UnknownBeforeMs,
        };

    public async Task<object> PreviewAsync(ApiCall call)
    {
        List<string> warnings = [];
        DeadLetterChoice choice = call.HasBody ? await call.ReadAsync<DeadLetterChoice>() : new DeadLetterChoice();
        return await InTurnAsync(call, choice.For(call, warnings.Add), isCut: null, PlanAsync);

        async Task<object> PlanAsync(Redrive redrive) => Describe(await redrive.PlanAsync(call.Aborted), warnings);
    }

    /// <summary>Takes the topic, the choice and the ends that the user saw in the preview.</summary>
    public async Task<object> RunAsync(ApiCall call)
    {
        var confirmed = await call.ReadAsync<Confirmation>();

        // The preview has shown the filter's warnings.
        RedriveChoice choice = (confirmed.Choice ?? new DeadLetterChoice()).For(call, static _ => { });
        return await InTurnAsync(call, choice, confirmed.IsCut, async redrive =>
        {
            bool isStopped = false;
            call.Action.Done = () => redrive.Copied;
            try
            {
                await redrive.RunAsync(confirmed.Ends, confirmed.Target.Trim(), call.Aborted);
            }
            catch (OperationCanceledException) when (call.Action.IsStopped && redrive.Copied > 0)
            {
                isStopped = true;
            }

            call.Session.Surveys.Outdate();
            return new Fields { ["records"] = redrive.Copied, ["isStopped"] = isStopped };
        });
    }

    private async Task<object> InTurnAsync(ApiCall call, RedriveChoice choice, bool? isCut, Func<Redrive, Task<object>> work)
    {
        var memory = new ReadMemory(call.Memory, call.Aborted);
        Redrive redrive = new(call.Admin, call.Session.Options, call["topic"])
        {
            Choice = choice,
            IsCut = isCut,
            Limit = (MaxRecords, MaxBytes),
            MaxSearch = MaxSearch,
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

    private static Fields Describe(RedrivePlan plan, List<string> warnings)
    {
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
            ["repeated"] = plan.Repeated,
            ["withoutCopy"] = plan.WithoutCopy,
            ["isCut"] = plan.IsCut,
            ["continuesRepeat"] = plan.ContinuesRepeat,
            ["offline"] = plan.Offline,
            ["kinds"] = kinds,
            ["warnings"] = warnings,
        };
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

    internal sealed record Confirmation(string Target, Dictionary<int, long> Ends, DeadLetterChoice? Choice = null, bool? IsCut = null);
}
