using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>The names of the properties that a type reads from JSON, and the shapes of their values. Immutable once built.</summary>
internal sealed class JsonShape
{
    public const int MaxNameLength = 256;

    private readonly Dictionary<string, Member> _byName;

    /// <summary>By the name without separators; null if several properties have that name.</summary>
    private readonly Dictionary<string, Member?> _byBareName = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<(string Discriminator, JsonShape Shape)> _derived = [];
    private readonly string? _discriminatorName;

    /// <summary>The properties of the derived types without a discriminator, each with its type.</summary>
    private readonly Dictionary<string, Type> _ofUnnamed = [];

    private JsonShape(JsonTypeInfo type, Dictionary<Type, JsonShape> built)
    {
        built[type.Type] = this;
        Type = type.Type;
        Kind = type.Kind;
        NeedsMatch = type.Properties.Any(IsRead) && !type.Properties.Any(static property => property.IsExtensionData);
        MayComeOutEmpty = NeedsMatch && !type.Properties.Any(static property => property.IsRequired);
        _byName = new(type.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
        _discriminatorName = type.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        Element = type.ElementType is { } element ? Find(element) : null;
        foreach (JsonPropertyInfo property in type.Properties.Where(IsRead))
        {
            JsonShape? value = property.CustomConverter is null ? Find(property.PropertyType) : null;
            var member = new Member(_byName.Count, JsonEncodedText.Encode(property.Name), value);
            string bare = WithoutSeparators(property.Name.ToCharArray()).ToString();
            _byName[property.Name] = member;
            _byBareName[bare] = _byBareName.ContainsKey(bare) ? null : member;
            HasSeparators |= bare.Length < property.Name.Length;
        }

        foreach (JsonDerivedType known in type.PolymorphismOptions?.DerivedTypes ?? [])
        {
            if (known.TypeDiscriminator is not null && Find(known.DerivedType) is { } shape)
            {
                _derived.Add(($"{known.TypeDiscriminator}", shape));
            }
            else if (known.TypeDiscriminator is null && JsonLossGuard.Find(type.Options, known.DerivedType) is { } unnamed)
            {
                foreach (JsonPropertyInfo property in unnamed.Properties.Where(static one => (one.Set ?? (object?)one.AssociatedParameter) is not null))
                {
                    _ofUnnamed[property.Name] = known.DerivedType;
                }
            }
        }

        // A converter reads its value by rules of its own.
        JsonShape? Find(Type part)
        {
            part = Nullable.GetUnderlyingType(part) ?? part;
            return built.GetValueOrDefault(part) ?? (JsonLossGuard.Find(type.Options, part) is { Kind: not JsonTypeInfoKind.None } info
                ? new JsonShape(info, built)
                : null);
        }
    }

    public Type Type { get; }

    public JsonTypeInfoKind Kind { get; }

    /// <summary>False for a type that has no properties, or takes any name.</summary>
    public bool NeedsMatch { get; }

    /// <summary>Whether System.Text.Json would accept an object of which no name matches.</summary>
    public bool MayComeOutEmpty { get; }

    /// <summary>Whether a derived type has no discriminator, so that it would be read as this type.</summary>
    public bool HasUnnamedTypes => _ofUnnamed.Count > 0;

    /// <summary>The shapes that the values directly inside this one can have.</summary>
    public IEnumerable<JsonShape> Parts => _byName.Values.Select(static member => member.Value).Append(Element).OfType<JsonShape>()
        .SelectMany(static part => part._derived.Select(static known => known.Shape).Append(part));

    /// <summary>The shape of a collection's elements, or of a dictionary's values.</summary>
    public JsonShape? Element { get; }

    public int MemberCount => _byName.Count;

    /// <summary>Whether a name of this type has a separator.</summary>
    public bool HasSeparators { get; }

    /// <summary>Returns the shape of the type, and those of everything in it.</summary>
    public static (JsonShape Root, IEnumerable<JsonShape> All) Of(JsonTypeInfo type)
    {
        Dictionary<Type, JsonShape> built = [];
        JsonTypeInfo? underlying = Nullable.GetUnderlyingType(type.Type) is { } inner ? JsonLossGuard.Find(type.Options, inner) : null;
        return (new JsonShape(underlying ?? type, built), built.Values);
    }

    /// <summary>Finds the property for the reader's name. <paramref name="isExact"/> says whether System.Text.Json finds it too.</summary>
    public Member? Find(in Utf8JsonReader json, out bool isExact)
    {
        Span<char> name = stackalloc char[MaxNameLength];
        name = name[..(json.ValueSpan.Length <= MaxNameLength ? json.CopyString(name) : 0)];
        isExact = _byName.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out Member? member);
        if (!isExact)
        {
            _byBareName.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(WithoutSeparators(name), out member);
        }

        return member;
    }

    public bool IsDiscriminator(in Utf8JsonReader json) => _discriminatorName is not null && json.ValueTextEquals(_discriminatorName);

    /// <summary>The shape of the derived type that the object at the reader names, or else this shape.</summary>
    public JsonShape ChosenBy(Utf8JsonReader json)
    {
        while (_derived.Count > 0 && json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            if (IsDiscriminator(json) && json.Read())
            {
                string? name = json.TokenType == JsonTokenType.String ? json.GetString() : Encoding.UTF8.GetString(json.ValueSpan);
                return _derived.FirstOrDefault(known => known.Discriminator == name).Shape ?? this;
            }

            json.Skip();
        }

        return this;
    }

    public JsonException Mismatch() => new($"The JSON object has none of the properties of {Type.Name}: {string.Join(", ", _byName.Keys)}. "
        + "Check the type, or give its properties the writer's names with [JsonPropertyName].");

    /// <param name="json">Is at a name that this shape does not have.</param>
    public void RefuseNameOfUnnamedType(in Utf8JsonReader json)
    {
        if (HasUnnamedTypes && json.GetString() is { } name && _ofUnnamed.TryGetValue(name, out Type? owner))
        {
            throw new NotSupportedException($"A {owner.Name} would lose {name} if it were read as {Type.Name}. Read it as {owner.Name}, "
                + $"or let writers name the type with [JsonDerivedType(typeof({owner.Name}), \"{owner.Name}\")].");
        }
    }

    /// <summary>An ignored property has neither accessor.</summary>
    private static bool IsRead(JsonPropertyInfo property) =>
        !property.IsExtensionData && (property.Get is not null || property.Set is not null);

    /// <summary>Overwrites the name.</summary>
    private static ReadOnlySpan<char> WithoutSeparators(Span<char> name)
    {
        int length = 0;
        foreach (char letter in name)
        {
            if (letter is not ('_' or '-'))
            {
                name[length++] = letter;
            }
        }

        return name[..length];
    }

    /// <summary>A property. <paramref name="Value"/> is null if its value has no properties that could be renamed.</summary>
    public sealed record Member(int Index, JsonEncodedText Name, JsonShape? Value);
}
