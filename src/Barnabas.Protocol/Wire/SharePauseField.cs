namespace Barnabas.Protocol.Wire;

/// <summary>
/// A tagged field of ShareFetch and ShareAcknowledge. Its first byte says whether the member waits for the end of an outage, and an
/// optional second byte whether the member writes its own dead letters. A broker repeats in ShareFetch the bytes that it acts on.
/// Apache Kafka ignores the field.
/// </summary>
internal static class SharePauseField
{
    private static readonly byte[] Paused = [1, 1], Running = [0, 1];

    /// <summary>Null leaves the field out.</summary>
    public static List<RawTaggedField>? Of(bool? isPaused, bool writesDeadLetters) => isPaused is { } value
        ? [new RawTaggedField(ExtensionTags.SharePause, (value ? Paused : Running).AsMemory(0, writesDeadLetters ? 2 : 1))]
        : null;

    /// <summary><c>IsPaused</c> is null if the field is missing.</summary>
    public static (bool? IsPaused, bool WritesDeadLetters) In(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == ExtensionTags.SharePause) is { Tag: ExtensionTags.SharePause } found
            ? (found.Data.Span is [1, ..], found.Data.Span is [_, 1, ..])
            : (null, false);
}
