using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>Recognizes JSON in which case matters, because an object has names like <c>t</c> and <c>T</c>. Thread-safe.</summary>
internal sealed class JsonTwins(JsonTypeInfo exact)
{
    private readonly HashSet<string> _names = JsonMismatchWatch.NamesOf(exact);

    public JsonTypeInfo Exact => exact;

    /// <summary>False also if the exact names would read the value as an empty object.</summary>
    /// <exception cref="JsonException">The JSON is malformed.</exception>
    public bool AreIn(Utf8JsonReader json)
    {
        Stack<HashSet<string>> objects = [];
        bool hasTwins = false;
        bool hasExactName = _names.Count == 0;
        while (json.Read())
        {
            switch (json.TokenType)
            {
                case JsonTokenType.StartObject:
                    objects.Push(new HashSet<string>(StringComparer.OrdinalIgnoreCase));
                    break;
                case JsonTokenType.EndObject:
                    objects.Pop();
                    break;
                case JsonTokenType.PropertyName:
                    string name = json.GetString()!;
                    hasTwins |= !objects.Peek().Add(name);
                    hasExactName |= objects.Count == 1 && _names.Contains(name);
                    break;
            }

            if (hasTwins && hasExactName)
            {
                return true;
            }
        }

        return false;
    }
}
