using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Matches the names in JSON with those of the type that reads it, at any depth, because System.Text.Json drops unknown names in
/// silence. Renames properties such as <c>order_id</c> and <c>order-id</c> to the type's spelling, and refuses an object that would be
/// read as empty. The keys of dictionaries and nodes are data, and stay. Thread-safe.
/// </summary>
internal sealed class JsonNameMatcher
{
    private const int MaxMembersOnStack = 128;

    /// <summary>Marks a property that the object has in the type's own spelling.</summary>
    private const int Exact = -1;

    private readonly JsonTypeInfo _type;
    private readonly JsonShape _root;
    private readonly bool _isAlwaysNeeded;

    public JsonNameMatcher(JsonTypeInfo type)
    {
        var (root, all) = JsonShape.Of(type);
        _type = type;
        _root = root;
        _isAlwaysNeeded = all.Any(static shape => shape.HasSeparators || shape.HasUnnamedTypes);
    }

    /// <summary>False if no name has to change. <see cref="JsonMismatchWatch"/> finds the values that may have to be refused.</summary>
    public bool IsNeededFor(ReadOnlySpan<byte> bytes) => _root.Kind != JsonTypeInfoKind.None && (_isAlwaysNeeded || MayHaveSeparators(bytes));

    /// <summary>Returns the same bytes if no name has to change.</summary>
    /// <exception cref="JsonException">The JSON is malformed, or has an object of which no name matches.</exception>
    public ReadOnlySpan<byte> Apply(ReadOnlySpan<byte> bytes)
    {
        List<Renaming>? renamings = null;
        Utf8JsonReader json = JsonMismatchWatch.Open(bytes, _type);
        json.Read();
        ReadValue(ref json, _root, ref renamings);
        return renamings is null ? bytes : Rename(bytes, renamings);
    }

    /// <summary>Searches the names without parsing, so that ordinary values are parsed only once. An escape may be a separator.</summary>
    private static bool MayHaveSeparators(ReadOnlySpan<byte> bytes)
    {
        while (bytes.IndexOfAny("_-\\"u8) is >= 0 and var separator && bytes[separator..].IndexOf((byte)'"') is >= 0 and var quote)
        {
            bytes = bytes[(separator + quote + 1)..];
            if (bytes.TrimStart(" \t\r\n"u8) is [(byte)':' or (byte)'/', ..])
            {
                return true;
            }
        }

        return false;
    }

    private static void ReadValue(ref Utf8JsonReader json, JsonShape? shape, ref List<Renaming>? renamings)
    {
        switch (json.TokenType, shape?.Kind)
        {
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Object):
                ReadObject(ref json, shape!, ref renamings);
                break;
            case (JsonTokenType.StartArray, JsonTypeInfoKind.Enumerable):
                while (json.Read() && json.TokenType != JsonTokenType.EndArray)
                {
                    ReadValue(ref json, shape!.Element, ref renamings);
                }

                break;
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Dictionary or JsonTypeInfoKind.Enumerable):
                // With preserved references, a collection is an object that has its array in $values.
                JsonShape? values = shape!.Kind == JsonTypeInfoKind.Dictionary ? shape.Element : shape;
                while (json.Read() && json.TokenType == JsonTokenType.PropertyName && json.Read())
                {
                    ReadValue(ref json, values, ref renamings);
                }

                break;
            default:
                json.Skip();
                break;
        }
    }

    /// <summary>If several names fit a property, the type's own spelling wins, and otherwise the first name.</summary>
    private static void ReadObject(ref Utf8JsonReader json, JsonShape declared, ref List<Renaming>? renamings)
    {
        JsonShape shape = declared.ChosenBy(json);

        // For each property: 0 if it has not occurred, Exact, or the number of its renaming, counted from 1.
        Span<int> seen = shape.MemberCount <= MaxMembersOnStack ? stackalloc int[shape.MemberCount] : new int[shape.MemberCount];
        seen.Clear();
        bool hasMatch = false;
        bool hasOthers = false;
        bool namesType = false;
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            JsonShape.Member? member = shape.Find(json, out bool isExact);
            if (member is not null && isExact)
            {
                if (seen[member.Index] is > 0 and var number)
                {
                    renamings![number - 1] = renamings[number - 1] with { Length = 0, Name = default };
                }

                seen[member.Index] = Exact;
            }
            else if (member is not null && seen[member.Index] == 0 && !declared.IsDiscriminator(json))
            {
                (renamings ??= []).Add(new Renaming((int)json.TokenStartIndex + 1, json.ValueSpan.Length, member.Name));
                seen[member.Index] = renamings.Count;
            }

            if (member is not null)
            {
                hasMatch = true;
            }
            else if (declared.IsDiscriminator(json))
            {
                namesType = true;
            }
            else if (!json.ValueSpan.StartsWith((byte)'$'))
            {
                hasOthers = true;
                shape.RefuseNameOfUnnamedType(json);
            }

            json.Read();
            ReadValue(ref json, member?.Value, ref renamings);
        }

        // System.Text.Json reports a discriminator that names no derived type.
        if (hasOthers && !hasMatch && shape.NeedsMatch && !(namesType && shape == declared))
        {
            throw shape.Mismatch();
        }
    }

    private static byte[] Rename(ReadOnlySpan<byte> bytes, List<Renaming> renamings)
    {
        byte[] result = new byte[bytes.Length + renamings.Sum(static one => one.Name.EncodedUtf8Bytes.Length - one.Length)];
        Span<byte> rest = result;
        int copied = 0;
        foreach (var (start, length, name) in renamings)
        {
            bytes[copied..start].CopyTo(rest);
            name.EncodedUtf8Bytes.CopyTo(rest[(start - copied)..]);
            rest = rest[(start - copied + name.EncodedUtf8Bytes.Length)..];
            copied = start + length;
        }

        bytes[copied..].CopyTo(rest);
        return result;
    }

    /// <summary>Replaces the bytes between a name's quotes.</summary>
    private readonly record struct Renaming(int Start, int Length, JsonEncodedText Name);
}
