namespace Barnabas.Protocol.Wire;

/// <summary>Carries a message of protocol/barnabas in a tagged field of one of Kafka's messages. Stateless.</summary>
internal static class ExtensionField
{
    public static RawTaggedField Of(int tag, IMessage message)
    {
        using var writer = new MessageWriter { LongStrings = LongStrings.Shorten };
        message.Encode(writer, version: 0);
        return new RawTaggedField(tag, writer.WrittenSpan.ToArray());
    }

    public static bool Has(int tag, List<RawTaggedField>? fields) => fields?.Exists(tagged => tagged.Tag == tag) == true;

    /// <summary>Returns null if no field has the tag.</summary>
    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static T? Find<T>(int tag, List<RawTaggedField>? fields)
        where T : class, IMessageType<T>, new() =>
        fields?.Where(tagged => tagged.Tag == tag).Select(static tagged => T.Decode(tagged.Data, 0)).FirstOrDefault();
}
