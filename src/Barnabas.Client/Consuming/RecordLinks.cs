using System.Diagnostics;
using Barnabas.Client.Consuming;

namespace Barnabas.Client.Telemetry;

/// <summary>Links to the spans that sent records. Stateless.</summary>
public static class RecordLinks
{
    /// <summary>Returns a link for each record that carries a trace context.</summary>
    public static IReadOnlyList<ActivityLink> Of<TKey, TValue>(IEnumerable<ConsumerRecord<TKey, TValue>> records) =>
        [.. records.Select(static record => record.TraceContext).OfType<ActivityContext>().Select(static context => new ActivityLink(context))];
}
