namespace Barnabas.Protocol.Wire;

/// <summary>
/// A tagged field of ShareFetch and ShareAcknowledge. Its first byte says whether the member waits for the end of an outage.
/// The second byte that clients of 0.10.0 send is ignored. A broker repeats the first in its responses to ShareFetch.
/// Apache Kafka ignores the field.
/// </summary>
internal static class SharePauseField
{
    private static readonly byte[] Paused = [1], Running = [0];

    /// <summary>Null leaves the field out.</summary>
    public static List<RawTaggedField>? Of(bool? isPaused) =>
        isPaused is { } value ? [new RawTaggedField(ExtensionTags.SharePause, value ? Paused : Running)] : null;

    /// <summary>Whether the member is paused; null if the field is missing.</summary>
    public static bool? In(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == ExtensionTags.SharePause) is { Tag: ExtensionTags.SharePause } found
            ? found.Data.Span is [1, ..]
            : null;
}
