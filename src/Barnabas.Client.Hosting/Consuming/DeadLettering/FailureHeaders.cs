using System.Globalization;
using Barnabas.Client.Consuming;
using Barnabas.Client.Records;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// The headers that say why, when and from where a record came to a retry or dead-letter topic. All are UTF-8 text. Tools and later releases read them, so
/// their names and formats must not change. Stateless.
/// </summary>
internal static class FailureHeaders
{
    public const string OriginalTopic = "barnabas-original-topic";
    public const string OriginalPartition = "barnabas-original-partition";
    public const string OriginalOffset = "barnabas-original-offset";
    public const string OriginalTimestamp = "barnabas-original-timestamp";
    public const string Group = "barnabas-group";
    public const string Reason = "barnabas-reason";
    public const string ExceptionType = "barnabas-exception-type";
    public const string ExceptionMessage = "barnabas-exception-message";
    public const string Attempts = "barnabas-attempts";
    public const string FailedAt = "barnabas-failed-at";
    public const string RedriveTopic = "barnabas-redrive-topic";

    private const int MaxMessageLength = 1000;

    /// <summary>The record's own headers, followed by those about the failure, which replace any about an earlier one.</summary>
    public static Headers Of(
        ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts, DateTimeOffset now, string group, string redriveTopic)
    {
        Exception cause = failure.IsUnreadable ? failure.Exception.InnerException ?? failure.Exception : failure.Exception;
        return new Headers(original.Headers)
            .Set(OriginalTopic, original.Topic)
            .Set(OriginalPartition, Text(original.Partition))
            .Set(OriginalOffset, Text(original.Offset))
            .Set(OriginalTimestamp, Text(original.Timestamp))
            .Set(Group, group)
            .Set(Reason, failure.Reason)
            .Set(ExceptionType, cause.GetType().ToString())
            .Set(ExceptionMessage, cause.Message[..Math.Min(cause.Message.Length, MaxMessageLength)])
            .Set(Attempts, Text(attempts))
            .Set(FailedAt, now.UtcDateTime.ToString("O", CultureInfo.InvariantCulture))
            .Set(RedriveTopic, redriveTopic);
    }

    /// <summary>Null if the header is missing or malformed.</summary>
    public static long? NumberOf(IReadOnlyList<Header> headers, string key) =>
        long.TryParse(headers.GetText(key), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>Null if the header is missing or malformed.</summary>
    public static DateTimeOffset? TimeOf(IReadOnlyList<Header> headers, string key) =>
        DateTimeOffset.TryParse(headers.GetText(key), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) ? time : null;

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
