using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Producing;

/// <summary>
/// Finds the members of an export's object in one pass, because each look-up by name would search the whole object. Holds the
/// last object that was read. Owned by one thread.
/// </summary>
/// <param name="owner">What errors call the object.</param>
/// <param name="known">The members that the object may have.</param>
/// <param name="advice">For an unknown member that resembles none of them.</param>
internal sealed class ExportMembers(string owner, ExportMember[] known, string advice)
{
    private static readonly string[] Names = Array.ConvertAll(Enum.GetNames<ExportMember>(), JsonNamingPolicy.CamelCase.ConvertName);
    private static readonly byte[][] Utf8Names = Array.ConvertAll(Names, Encoding.UTF8.GetBytes);

    private readonly JsonElement[] _values = new JsonElement[Names.Length];

    /// <summary>Null if the member is absent or null.</summary>
    public JsonElement? this[ExportMember member] =>
        _values[(int)member] is { ValueKind: not (JsonValueKind.Undefined or JsonValueKind.Null) } value ? value : null;

    public static string NameOf(ExportMember member) => Names[(int)member];

    /// <summary>Also true if the member is null.</summary>
    public bool Has(ExportMember member) => _values[(int)member].ValueKind != JsonValueKind.Undefined;

    /// <exception cref="FormatException">A member is unknown or repeated.</exception>
    public void Read(JsonElement json)
    {
        Array.Clear(_values);
        foreach (JsonProperty property in json.EnumerateObject())
        {
            ExportMember member = Identify(property);
            if (Has(member))
            {
                throw new FormatException($"it has the member '{property.Name}' twice.");
            }

            _values[(int)member] = property.Value;
        }
    }

    private ExportMember Identify(JsonProperty property)
    {
        ReadOnlySpan<byte> name = JsonMarshal.GetRawUtf8PropertyName(property);
        name = name.Contains((byte)'\\') ? Encoding.UTF8.GetBytes(property.Name) : name;
        foreach (ExportMember member in known)
        {
            if (name.SequenceEqual(Utf8Names[(int)member]))
            {
                return member;
            }
        }

        throw new FormatException($"{owner} has no member '{property.Name}'; {Suggestion.For(property.Name, known.Select(NameOf), advice)}");
    }
}
