using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Barnabas.Schemas.Languages.Protobuf;

internal enum WellKnownKind
{
    None,

    /// <summary>Appears as its only field: the wrappers, <c>Struct</c> and <c>ListValue</c>.</summary>
    Wrapper,

    /// <summary><c>Value</c>, which appears as whichever field is set.</summary>
    Value,

    /// <summary><c>Timestamp</c> and <c>Duration</c>, which appear as strings.</summary>
    Time,
}

/// <summary>The types of <c>google.protobuf</c> that have a form of their own in JSON.</summary>
internal static partial class WellKnownTypes
{
    private const long FirstSecond = -62_135_596_800;
    private const long LastSecond = 253_402_300_799;
    private const long MaxDuration = 315_576_000_000;

    public static WellKnownKind KindOf(ProtoMessage type) => type.Parent is not ProtoFile { IsBuiltIn: true } file ? WellKnownKind.None : file.Name switch
    {
        "google/protobuf/wrappers.proto" => WellKnownKind.Wrapper,
        "google/protobuf/struct.proto" => type.Name == "Value" ? WellKnownKind.Value : WellKnownKind.Wrapper,
        "google/protobuf/timestamp.proto" or "google/protobuf/duration.proto" => WellKnownKind.Time,
        _ => WellKnownKind.None,
    };

    public static bool IsNullValue(ProtoField field) => field.Enum is { FullName: "google.protobuf.NullValue" };

    public static bool AcceptsNull(ProtoField field) =>
        !field.IsRepeated && (IsNullValue(field) || (field.Message is { } type && KindOf(type) == WellKnownKind.Value));

    public static ProtoField FieldOfValue(ProtoMessage type, JsonValueKind kind) => type.FieldsByName[kind switch
    {
        JsonValueKind.Object => "struct_value",
        JsonValueKind.Array => "list_value",
        JsonValueKind.String => "string_value",
        JsonValueKind.Number => "number_value",
        JsonValueKind.True or JsonValueKind.False => "bool_value",
        _ => "null_value",
    }];

    /// <summary>Returns null if the value is out of range.</summary>
    public static string? FormatTime(DynamicMessage time)
    {
        long seconds = time.Get("seconds") as long? ?? 0;
        long nanos = time.Int("nanos");
        string digits = Math.Abs(nanos).ToString("D9", CultureInfo.InvariantCulture);
        string fraction = nanos == 0 ? "" : "." + digits[..(nanos % 1_000_000 == 0 ? 3 : nanos % 1000 == 0 ? 6 : 9)];
        if (time.Type.Name == "Timestamp")
        {
            return seconds is >= FirstSecond and <= LastSecond && nanos is >= 0 and < 1_000_000_000
                ? $"{DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("s", CultureInfo.InvariantCulture)}{fraction}Z"
                : null;
        }

        return seconds is >= -MaxDuration and <= MaxDuration && digits.Length == 9 && Math.Sign(seconds) * Math.Sign(nanos) >= 0
            ? FormattableString.Invariant($"{(seconds < 0 || nanos < 0 ? "-" : "")}{Math.Abs(seconds)}{fraction}s")
            : null;
    }

    /// <summary>Returns null if the text is malformed.</summary>
    public static DynamicMessage? ParseTime(ProtoMessage type, string text)
    {
        var match = (type.Name == "Timestamp" ? Timestamp() : Duration()).Match(text);
        if (!match.Success)
        {
            return null;
        }

        long nanos = long.Parse(match.Groups["fraction"].Value.PadRight(9, '0'), CultureInfo.InvariantCulture);
        long seconds;
        if (type.Name == "Duration")
        {
            seconds = long.Parse(match.Groups["whole"].Value, CultureInfo.InvariantCulture);
            nanos = text[0] == '-' ? -nanos : nanos;
        }
        else if (DateTimeOffset.TryParse(match.Groups["whole"].Value + match.Groups["zone"].Value, CultureInfo.InvariantCulture, out var instant))
        {
            seconds = instant.ToUnixTimeSeconds();
        }
        else
        {
            return null;
        }

        return Math.Abs(seconds) > MaxDuration
            ? null
            : new DynamicMessage(type).With("seconds", seconds == 0 ? null : seconds).With("nanos", nanos == 0 ? null : nanos);
    }

    [GeneratedRegex(@"^(?<whole>[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2})(\.(?<fraction>[0-9]{1,9}))?(?<zone>Z|[+-][0-9]{2}:[0-9]{2})\z")]
    private static partial Regex Timestamp();

    [GeneratedRegex(@"^(?<whole>-?[0-9]{1,12})(\.(?<fraction>[0-9]{1,9}))?s\z")]
    private static partial Regex Duration();
}
