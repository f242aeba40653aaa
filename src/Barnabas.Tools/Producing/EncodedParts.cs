using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Serialization;
using Barnabas.Operations;
using Barnabas.Operations.Records;
using Barnabas.Schemas.Wire;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Consuming;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Producing;

/// <summary>Tells from a topic's newest records whether its keys and values have schemas, without a registry. Stateless.</summary>
internal static class EncodedParts
{
    private const int SampleSize = 10;

    /// <summary>How far the search goes back past tombstones and records without a key.</summary>
    private const int MaxRecords = 1000;

    /// <summary>Null if the records have no such part, or cannot be read.</summary>
    public static async Task<bool?> FindAsync(
        Invocation run, Connection connection, IAdminClient admin, TopicPartition[] partitions, bool isKey)
    {
        try
        {
            ConsumerOptions options = await OptionsAsync(run, connection).ConfigureAwait(false);
            var range = await ConsumeRange.FindAsync(run, admin, partitions, options.IsolationLevel, null, null).ConfigureAwait(false);
            var missed = new MissedRecords(TextWriter.Null, range);
            await using var consumer = new KafkaConsumer<byte[]?, byte[]?>(options with { ResetPolicy = missed });
            var reader = new RangeReader(consumer, options, missed, run.Cancellation) { IsWanted = static _ => true };
            return await SampleAsync(SampleSize).ConfigureAwait(false) ?? await SampleAsync(MaxRecords).ConfigureAwait(false);

            async Task<bool?> SampleAsync(int count)
            {
                var newest = await new LastRecords(reader, range.Starts, range.Ends, count).FindAsync().ConfigureAwait(false);
                var sample = newest.Where(one => (isKey ? one.Key : one.Value) is [_, ..]).TakeLast(SampleSize).ToList();
                return sample is [] ? null : sample.Exists(one => NamesSchema(one, isKey));
            }
        }
        catch (Exception e) when (e is KafkaException or ToolException or OperationException)
        {
            // A producer needs no right to read.
            run.Context.Error.WriteLine(
                $"The topic's records cannot be read, so it is unknown whether their {(isKey ? "keys" : "values")} use schemas. {e.Message}");
            return null;
        }
    }

    private static bool NamesSchema(ConsumerRecord<byte[]?, byte[]?> record, bool isKey) =>
        FramedData.TryRead(isKey ? record.Key : record.Value, SchemaCodec.IdHeader(record.Headers, isKey), out FramedData framed)
        && SchemaCodec.CanExist(framed.Id);

    private static async Task<ConsumerOptions> OptionsAsync(Invocation run, Connection connection)
    {
        var properties = connection.PropertiesOf(run.Parsed);
        properties.Remove("key.deserializer");
        properties.Remove("value.deserializer");
        var options = await connection.ConsumerOptionsAsync(properties, run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return options with
        {
            GroupId = null,
            GroupInstanceId = null,
            EnableAutoCommit = false,
            IsolationLevel = IsolationLevel.ReadUncommitted,
            KeyDeserializer = Deserializers.Bytes,
            ValueDeserializer = Deserializers.Bytes,
        };
    }
}
