using System.Globalization;

namespace Barnabas.Metadata.Rules;

/// <summary>Fits a number that Barnabas chooses for a topic to the rules. Stateless.</summary>
internal static class AllowedAmounts
{
    /// <summary>
    /// Returns the wanted value if all rules allow it, or else the next larger that they allow, or else the largest.
    /// If they allow none, it returns the wanted value, which they will refuse.
    /// </summary>
    public static string NearestTo(string wanted, TopicRules rules, string topic, string key)
    {
        ValueDemand[] demands =
        [
            .. rules.All.Where(rule => rule.AppliesTo(topic))
                .SelectMany(static rule => rule.Demands.OfType<ValueDemand>())
                .Where(demand => demand.Key == key),
        ];
        if (IsAllowed(wanted) || ValueDemand.NumberOf(wanted) is not { } number)
        {
            return wanted;
        }

        decimal amount = number < 0 ? ValueDemand.Unlimited : number;
        var bounds = demands.SelectMany(static demand => demand.Ranges)
            .SelectMany(static range => new[] { range.Min, range.Max })
            .Where(bound => bound >= 0 && IsAllowed(TextOf(bound)));
        return bounds.OrderBy(bound => (bound < amount, Math.Abs(bound - amount))).Select(TextOf).FirstOrDefault(wanted);

        bool IsAllowed(string value) => demands.All(demand => demand.IsMetBy(value));
    }

    private static string TextOf(decimal amount) =>
        amount == ValueDemand.Unlimited ? "-1" : amount.ToString("0", CultureInfo.InvariantCulture);
}
