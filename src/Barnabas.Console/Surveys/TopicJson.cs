using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Operations.Surveys;
using Barnabas.Operations.Topics;

namespace Barnabas.WebConsole.Surveys;

/// <summary>
/// Writes a topic as a row of the list of topics. Every tab gets thousands with each refresh, and the first page would wait while the serializer compiles code
/// for each type of figure. Stateless.
/// </summary>
internal sealed class TopicJson : JsonConverter<TopicFacts>
{
    public override TopicFacts Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new NotSupportedException();

    public override void Write(Utf8JsonWriter writer, TopicFacts value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        writer.WriteString("name"u8, value.Name);
        writer.WriteBoolean("isInternal"u8, value.IsInternal);
        if (InternalTopic.Is(value.Name))
        {
            writer.WriteBoolean("isHidden"u8, true);
            writer.WriteString("warning"u8, InternalTopic.WarningFor(value.Name));
        }

        writer.WriteNumber("partitions"u8, value.Partitions.Length);
        Figure("replicas"u8, value.Partitions is [var first, ..] ? first.Replicas.Length : null);
        Figure("outOfSync"u8, value.Total(static partition => partition.OutOfSync.Length - partition.Adding.Length));
        Figure("moving"u8, value.Total(static partition => partition.Adding is [] ? 0 : 1));
        Figure("leaderless"u8, value.Total(static partition => partition.Leader < 0 ? 1 : 0));
        Figure("unreachable"u8, value.Total(static partition => partition.IsUnreachable ? 1 : 0));
        Figure("records"u8, value.Total(static partition => partition.End - partition.Start));
        Figure("bytes"u8, value.Total(static partition => partition.Bytes));
        Figure("remoteBytes"u8, value.Total(static partition => partition.RemoteBytes));
        Figure("groups"u8, value.Groups);
        Figure("lag"u8, value.WorstLag);
        if (value.Rate is { } rate)
        {
            writer.WriteNumber("rate"u8, rate);
        }
        else
        {
            writer.WriteNull("rate"u8);
        }

        writer.WriteEndObject();

        void Figure(ReadOnlySpan<byte> name, long? figure)
        {
            if (figure is { } known)
            {
                writer.WriteNumber(name, known);
            }
            else
            {
                writer.WriteNull(name);
            }
        }
    }
}
