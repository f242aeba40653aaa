using Barnabas.Broker.Configuration;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Walking;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Wire;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Producing;

/// <summary>Checks that the records of one batch name schemas that are registered under their topic's subjects. The payloads are not decoded.</summary>
internal ref struct SchemaCheck(RegistryState registry, string topic, SchemaRules rules)
{
    /// <summary>A small batch can have millions of records.</summary>
    private const int MaxReportedRecords = 100;

    private static readonly byte[][] IdHeaders = [[.. SchemaHeaders.Utf8Name(isKey: true)], [.. SchemaHeaders.Utf8Name(isKey: false)]];

    // Nearly always, a record has the schema of the one before it.
    private SchemaId? _acceptedKey;
    private SchemaId? _acceptedValue;

    /// <summary>Whether the refusal names only well-formed ids, which a newer state of the registry might have.</summary>
    public bool MayBeBehind { get; private set; } = true;

    /// <summary>Returns null if the batch may be appended.</summary>
    public AppendResult? Run(ReadOnlyMemory<byte> batch, BatchOpener opener)
    {
        AppendResult? refusal;
        try
        {
            refusal = CheckRecords(batch, opener);
        }
        catch (InvalidRecordsException invalid)
        {
            (refusal, MayBeBehind) = (AppendResult.Failed(invalid.ErrorCode, invalid.Message), false);
        }

        // A batch that was damaged on its way is worth sending again, unlike one with a wrong schema.
        if (refusal is not null && RecordBatchValidator.CheckProduced(batch.Span, out _) is not RecordBatchFault.None and var fault)
        {
            (refusal, MayBeBehind) = (AppendResult.Failed(fault.ToErrorCode(), $"The record batch is not valid: {fault}."), false);
        }

        return refusal;
    }

    private static ReadOnlySpan<byte> HeaderOf(in Record record, bool isKey)
    {
        ReadOnlySpan<byte> last = default;
        foreach (var header in record.Headers)
        {
            if (header.KeyUtf8.Span.SequenceEqual(SchemaHeaders.Utf8Name(isKey)))
            {
                last = header.Value.GetValueOrDefault().Span;
            }
        }

        return last;
    }

    private AppendResult? CheckRecords(ReadOnlyMemory<byte> batch, BatchOpener opener)
    {
        if (RecordBatchValidator.CheckFrame(batch.Span, out _) == RecordBatchFault.None && DeclaredSize.RefusalOf(batch.Span) is { } tooLarge)
        {
            MayBeBehind = false;
            return tooLarge;
        }

        List<RecordError>? errors = null;
        int index = 0;
        foreach (var record in new RecordWalk(batch, opener.ForProduced with { KeptHeaders = IdHeaders }))
        {
            string? fault = rules.Key is { } key && record.HasKey ? ErrorOf(record, isKey: true, key) : null;
            fault ??= rules.Value is { } value && record.HasValue ? ErrorOf(record, isKey: false, value) : null;
            if (fault is not null)
            {
                (errors ??= []).Add(new(index, fault));
                if (errors.Count == MaxReportedRecords)
                {
                    break;
                }
            }

            index++;
        }

        return errors is null ? null
            : AppendResult.Failed(ErrorCode.InvalidRecord, $"Topic {topic} validates schemas, and refuses record {errors[0].BatchIndex} of the batch: {errors[0].Message}", errors);
    }

    private string? ErrorOf(in Record record, bool isKey, SubjectStrategy strategy)
    {
        string part = isKey ? "key" : "value";
        if (!FramedData.TryRead(isKey ? record.KeySpan : record.ValueSpan, HeaderOf(record, isKey), out var framed))
        {
            MayBeBehind = false;
            return $"The {part} has no schema id, neither as a prefix nor in the header {SchemaHeaders.Name(isKey)}. Use a serializer with the schema registry.";
        }

        var id = framed.Id;
        ref var accepted = ref isKey ? ref _acceptedKey : ref _acceptedValue;
        if (accepted == id)
        {
            return null;
        }

        var (naming, prefix, subject) = strategy switch
        {
            SubjectStrategy.TopicName => (SubjectNameStrategy.TopicName, topic, isKey ? "-key" : "-value"),
            SubjectStrategy.RecordName => (SubjectNameStrategy.RecordName, "", "<record name>"),
            _ => (SubjectNameStrategy.TopicRecordName, topic, "-<record name>"),
        };
        if (id.IsGuid ? registry.IsRegistered(id.Guid, topic, isKey, naming) : registry.IsRegistered(id.Id, topic, isKey, naming))
        {
            accepted = id;
            return null;
        }

        return $"The {part} has the schema {id}, which is not registered under the subject {prefix}{subject}.";
    }
}
