namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Why a service has passed records that no handler has finished.</summary>
/// <param name="Name">The value of the metric's attribute, which must not change.</param>
/// <param name="Text">Continues "Skipped 3 records, ".</param>
internal sealed record SkipReason(string Name, string Text)
{
    public static SkipReason Handler { get; } = new("handler", "as the handler asked");

    public static SkipReason Unreadable { get; } = new("deserialization", "as the handler asked");
}
