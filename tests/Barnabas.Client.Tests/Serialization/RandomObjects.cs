using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Barnabas.Client.Tests.Serialization;

/// <summary>Fills and prints objects field by field, so that no rule of a serializer decides what an object holds.</summary>
internal sealed class RandomObjects(int seed)
{
    private readonly Random _random = new(seed);
    private readonly NullabilityInfoContext _nullability = new();

    public static string Print(object? value) => value switch
    {
        null => "null",
        string or IFormattable or bool => $"'{value}'",
        IEnumerable items and not JsonShapes.Page => $"[{string.Join(", ", items.Cast<object?>().Select(Print))}]",
        JsonShapes.Page page => $"{page.Total} {Print(page.ToArray())}",
        _ => $"{value.GetType().Name}({string.Join(", ", FieldsOf(value.GetType()).Select(field => Print(field.GetValue(value))))})",
    };

    /// <summary>Often uses 0, null and empty collections, which writers may omit.</summary>
    public object Create(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        int number = _random.Next(4);
        Type[] derived = [.. type.GetCustomAttributes<JsonDerivedTypeAttribute>().Select(static known => known.DerivedType)];
        return type switch
        {
            _ when type == typeof(string) => $"text_{number}",
            _ when type == typeof(Guid) => new Guid(number, 0, 0, new byte[8]),
            _ when type == typeof(JsonShapes.Page) => new JsonShapes.Page { Total = number },
            _ when type == typeof(Stack<int>) => new Stack<int>(Enumerable.Range(0, number)),
            _ when type == typeof(ImmutableList<int>) => ImmutableList.CreateRange(Enumerable.Range(0, number)),
            { IsEnum: true } => Enum.ToObject(type, number),
            { IsPrimitive: true } => Convert.ChangeType(number, type, null),
            _ when type.IsAssignableTo(typeof(IEnumerable)) => CreateCollection(type, number),
            _ => CreateObject(derived.Length > 0 ? derived[number % derived.Length] : type),
        };
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null
        ? []
        : type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Concat(FieldsOf(type.BaseType));

    private object CreateCollection(Type type, int count)
    {
        Type item = type.GetElementType() ?? type.GenericTypeArguments[^1];
        var items = Array.CreateInstance(item, count);
        var dictionary = type.IsAssignableTo(typeof(IDictionary)) ? (IDictionary?)Activator.CreateInstance(type) : null;
        for (int i = 0; i < count; i++)
        {
            items.SetValue(Create(item), i);
            dictionary?.Add($"key{i}", items.GetValue(i));
        }

        return dictionary ?? (type.IsArray ? items : Activator.CreateInstance(typeof(List<>).MakeGenericType(item), items)!);
    }

    private object CreateObject(Type type)
    {
        object created = RuntimeHelpers.GetUninitializedObject(type);
        foreach (FieldInfo field in FieldsOf(type))
        {
            bool staysNull = _nullability.Create(field).ReadState == NullabilityState.Nullable && _random.Next(2) == 0;
            field.SetValue(created, staysNull ? null : Create(field.FieldType));
        }

        return created;
    }
}
