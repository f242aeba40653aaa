using System.CommandLine;
using System.Globalization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Balancing;

/// <summary>Reads flags that are a number with a unit. Stateless.</summary>
internal static class Quantities
{
    public static Option<string?> ThrottleFlag() => Flags.Text(
        "--throttle", "rate", "Bytes per second that each broker copies, such as 200MB (default: barnabas.balancer.throttle, or 50MB).");

    public static long? Rate(Invocation run, Option<string?> flag) => Read(run, flag, "50MB", min: 1, static unit => unit.Replace("/S", "") switch
    {
        "" or "B" => 1,
        "K" or "KB" or "KIB" => 1 << 10,
        "M" or "MB" or "MIB" => 1 << 20,
        "G" or "GB" or "GIB" => 1 << 30,
        _ => 0,
    });

    public static long? Milliseconds(Invocation run, Option<string?> flag) => Read(run, flag, "120s or 5m", min: 0, static unit => unit switch
    {
        "MS" => 1,
        "" or "S" => 1000,
        "M" or "MIN" => 60_000,
        "H" => 3_600_000,
        _ => 0,
    });

    private static long? Read(Invocation run, Option<string?> flag, string example, int min, Func<string, int> factorOf)
    {
        if (run.Get(flag) is not { } text)
        {
            return null;
        }

        int digits = text.TakeWhile(static character => char.IsAsciiDigit(character) || character == '.').Count();
        return double.TryParse(text.AsSpan(0, digits), CultureInfo.InvariantCulture, out double number)
            && factorOf(text[digits..].Trim().ToUpperInvariant()) is > 0 and var factor
            && number * factor is < 1e15 and var value && value >= min
            ? (long)value
            : throw new UsageException($"{flag.Name} is '{text}'; it is a positive amount such as {example}.");
    }
}
