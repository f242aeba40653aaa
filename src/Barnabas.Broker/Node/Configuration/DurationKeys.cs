using System.Collections.Frozen;
using System.Globalization;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Configuration;

/// <summary>Finds the keys of a node that set the same duration as an undeclared key, whatever their units. Stateless.</summary>
internal static class DurationKeys
{
    private static readonly FrozenSet<string> Units = FrozenSet.Create(
        StringComparer.Ordinal,
        "ms", "millis", "milliseconds", "sec", "secs", "second", "seconds", "min", "mins", "minute", "minutes",
        "hr", "hrs", "hour", "hours", "day", "days", "week", "weeks", "month", "months", "year", "years");

    /// <summary>Returns no key unless the last word is a unit of time, or resembles the unit of one of those keys.</summary>
    /// <param name="key">In lower case, with dots between its words.</param>
    public static string[] Like(string key)
    {
        string stem = ConfigTable.Topic.TryFind($"{StemOf(key)}.ms", out ConfigDefinition? ofTopic)
            ? StemOf(ofTopic.BrokerKey ?? key)
            : StemOf(key);
        string[] names =
        [
            .. from definition in ConfigTable.Broker.Definitions
               where StemOf(definition.Name) == stem && Units.Contains(UnitOf(definition.Name))
               select definition.Name,
        ];
        string unit = UnitOf(key);
        return Units.Contains(unit) || Array.Exists(names, name => Typos.AreWithin(unit, UnitOf(name), typos: 2)) ? names : [];
    }

    /// <summary>Returns the same duration under the first of these keys whose unit can express it; null if the unit is in doubt.</summary>
    public static (string Key, string Value)? Convert(string key, string value, string[] names)
    {
        if (MillisecondsOf(UnitOf(key)) is not { } given || !int.TryParse(value, CultureInfo.InvariantCulture, out int count))
        {
            return null;
        }

        foreach (string name in names)
        {
            if (MillisecondsOf(UnitOf(name)) is { } unit && count * given % unit == 0)
            {
                return (name, (count * given / unit).ToString(CultureInfo.InvariantCulture));
            }
        }

        return null;
    }

    private static long? MillisecondsOf(string unit) => unit.TrimEnd('s') switch
    {
        _ when unit is "ms" or "millis" or "milliseconds" => 1,
        "sec" or "second" => TimeSpan.MillisecondsPerSecond,
        "min" or "minute" => TimeSpan.MillisecondsPerMinute,
        "hr" or "hour" => TimeSpan.MillisecondsPerHour,
        "day" => TimeSpan.MillisecondsPerDay,
        "week" => 7 * TimeSpan.MillisecondsPerDay,
        _ => null,
    };

    private static string StemOf(string key) => key[..Math.Max(key.LastIndexOf('.'), 0)];

    private static string UnitOf(string key) => key[(key.LastIndexOf('.') + 1)..];
}
