using System.Globalization;
using System.Text.RegularExpressions;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>
/// Estimates how many steps a pattern can take for each character without backtracking. .NET checks a regex's timeout only when it backtracks,
/// so <c>(((a?){1000}){1000}){1000}</c> would otherwise take gigabytes.
/// </summary>
/// <param name="Total">Of the whole pattern, which bounds the time.</param>
/// <param name="InLoops">Of its repeated parts, which bounds the memory: the others run once.</param>
internal sealed partial record PatternCost(double Total, double InLoops)
{
    /// <summary>Infinite if the pattern has syntax that could hide its structure, or that .NET reads differently from JavaScript.</summary>
    public static PatternCost Of(string pattern)
    {
        Stack<double> outer = [];
        (double cost, double last) = (0, 0);
        double inLoops = 0;
        foreach (Match token in Token().Matches(pattern))
        {
            if (token.Groups["unclear"].Success)
            {
                return new PatternCost(double.PositiveInfinity, double.PositiveInfinity);
            }

            if (token.Groups["repeat"].Success)
            {
                // Beyond its minimum, a loop runs only once without consuming a character.
                double times = token.Groups["min"] is { Success: true } min ? Math.Max(1, double.Parse(min.ValueSpan, CultureInfo.InvariantCulture)) : 1;
                cost += last > 0 ? last * times : 0;
                inLoops += last > 0 ? last * times : 0;
                last = 0;
            }
            else if (token.Value is "(" or "(?:")
            {
                outer.Push(cost);
                (cost, last) = (1, 0);
            }
            else if (token.Value == ")" && outer.TryPop(out double before))
            {
                (cost, last) = (before + cost, cost);
            }
            else
            {
                (cost, last) = (cost + 1, token.Groups["consuming"].Success ? 0 : 1);
            }
        }

        return new PatternCost(cost, inLoops);
    }

    [GeneratedRegex(
        """
        (?<unclear> \\c | \(\?(?![:=!<>]|[ims]+[:)]) | \[\^?\] )
        | (?<repeat> [*+] | \{(?<min>[0-9]+)(,[0-9]*)?\} )
        | (?<consuming> \[(?>(?!-\[|\[:|\\c)(\\.|[^\]\\]))*\] | \\[dDsSwW] | \. )
        | (?<unclear> \[ )
        | \(\?:
        | \\?.
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture | RegexOptions.Singleline)]
    private static partial Regex Token();
}
