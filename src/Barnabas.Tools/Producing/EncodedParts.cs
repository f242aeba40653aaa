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

    public static async Task<(bool Keys, bool Values)> FindAsync(
        Invocation run, Connection connection, IAdminClient admin, TopicPartition[] partitions)
    {
        try
        {
            ConsumerOptions options = await OptionsAsync(run, connection).ConfigureAwait(false);
            var range = await ConsumeRange.FindAsync(run, admin, partitions, options.IsolationLevel, null, null).ConfigureAwait(false);
            var missed = new MissedRecords(TextWriter.Null, range);
            await using var consumer = new KafkaConsumer<byte[]?, byte[]?>(options with { ResetPolicy = missed });
            var reader = new RangeReader(consumer, options, missed, run.Cancellation) { IsWanted = static _ => true };
            var newest = await new LastRecords(reader, range.Starts, range.Ends, SampleSize).FindAsync().ConfigureAwait(false);
            return (newest.Exists(static one => NamesSchema(one, isKey: true)), newest.Exists(static one => NamesSchema(one, isKey: false)));
        }
        catch (Exception e) when (e is KafkaException or ToolException or OperationException)
        {
            // A producer needs no right to read.
            run.Context.Error.WriteLine($"The topic's records cannot be read either, so text is sent as it is. {e.Message}");
            return (false, false);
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
