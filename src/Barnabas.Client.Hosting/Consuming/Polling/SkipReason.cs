namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Why a service has passed records that no handler has finished.</summary>
/// <param name="Name">The value of the metric's attribute, which must not change.</param>
/// <param name="Text">Continues "Skipped 3 records, ".</param>
internal sealed record SkipReason(string Name, string Text)
{
    public static SkipReason Handler { get; } = new("handler", "as the handler asked");

    public static SkipReason Corrupt { get; } = new("corrupt", "because their batch is corrupt");

    public static SkipReason Exhausted { get; } = new("delivery_limit", "because their last delivery has failed");

    public static SkipReason Unreadable { get; } = new("deserialization", "as the handler asked");

    public static SkipReason Expired { get; } = new("expired", "because they were deleted before the service read them");

    public static SkipReason Reset { get; } = new("offset_reset", "because the group has no valid offset and auto.offset.reset is not earliest");
}
