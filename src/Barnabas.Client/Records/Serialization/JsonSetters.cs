using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Reads the members that System.Text.Json writes, but would skip or change when reading. A value that cannot be put back is refused.
/// Stateless.
/// </summary>
internal static class JsonSetters
{
    private const string Trimmed = "A member whose field cannot be found is compared instead.";
    private const BindingFlags OwnMembers = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] Stacks = [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    /// <summary>False for a member that the application has excluded from reading.</summary>
    public static bool IsRead(JsonPropertyInfo property) => property is { Get: not null, IsExtensionData: false }
        && (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition != JsonIgnoreCondition.WhenReading;

    /// <summary>Sets a private setter, a read-only field, or the field of a get-only automatic property. Null for other members.</summary>
    public static Action<object, object?>? HiddenSetterOf(JsonPropertyInfo property)
    {
        if (property.AttributeProvider is PropertyInfo { SetMethod: { } setter } member)
        {
            // The application has removed a public setter from the contract.
            return setter.IsPublic ? null : member.SetValue;
        }

        if (property.AttributeProvider is FieldInfo { IsInitOnly: false } || FieldOf(property.AttributeProvider) is not { } field)
        {
            return null;
        }

        // Some writers send null for an empty collection, and the type promises that the member is never null.
        return property.IsGetNullable ? field.SetValue : (owner, value) => field.SetValue(owner, value ?? field.GetValue(owner));
    }

    public static void Complete(JsonTypeInfo type)
    {
        List<JsonPropertyInfo> getters = [];
        foreach (JsonPropertyInfo property in type.Properties.Where(static one => one is { Set: null, AssociatedParameter: null } && IsRead(one)))
        {
            if (HiddenSetterOf(property) is { } set)
            {
                property.Set = set;
            }
            else if (property.AttributeProvider is PropertyInfo { SetMethod: null })
            {
                getters.Add(property);
            }
        }

        // Without hidden state, a getter can only compute its value from the members that are read.
        if (getters.Count > 0 && MayHideState(type))
        {
            getters.ForEach(getter => CompareAfterReading(type, getter));
        }

        if (type is { Kind: JsonTypeInfoKind.Enumerable, Type.IsGenericType: true } && Stacks.Contains(type.Type.GetGenericTypeDefinition()))
        {
            type.OnDeserialized += RefuseReversed;
        }
    }

    /// <summary>The member itself if it is a field, or the field of an automatic property.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
    private static FieldInfo? FieldOf(ICustomAttributeProvider? member) =>
        member is PropertyInfo { GetMethod: { } getter } property && getter.IsDefined(typeof(CompilerGeneratedAttribute))
            ? property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", OwnMembers)
            : member as FieldInfo;

    /// <summary>Whether a field belongs to no member that is read or ignored. Code that was compiled ahead of time cannot list fields.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A field that was trimmed holds no state.")]
    private static bool MayHideState(JsonTypeInfo type)
    {
        var covered = type.Properties.Where(static one => one.Set is not null || one.AssociatedParameter is not null || !IsRead(one))
            .Select(static one => BareName((one.AttributeProvider as MemberInfo)?.Name ?? one.Name))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        for (Type? owner = type.Type; owner is not null; owner = owner.BaseType)
        {
            if (owner.GetFields(OwnMembers).Any(field => !covered.Contains(BareName(field.Name)) && !field.FieldType.IsSubclassOf(typeof(Delegate))))
            {
                return true;
            }
        }

        return !RuntimeFeature.IsDynamicCodeSupported;
    }

    /// <summary>Turns <c>_total</c> and the compiler's <c>&lt;total&gt;…</c> into <c>total</c>.</summary>
    private static string BareName(string field) => field.TrimStart('_', '<').Split('>')[0];

    /// <summary>The comparison waits for the end of the object, because the getter may depend on members that follow.</summary>
    private static void CompareAfterReading(JsonTypeInfo type, JsonPropertyInfo property)
    {
        ConditionalWeakTable<object, object?> written = [];
        property.Set = written.AddOrUpdate;
        type.OnDeserialized += owner =>
        {
            if (written.Remove(owner, out object? value) && !AreSame(value, property.Get!(owner), property))
            {
                throw new NotSupportedException($"A {type.Type.Name} would lose the value of {property.Name}, which has no setter. Give the "
                    + "property a setter, which may be private, or a constructor parameter. To leave it out, give it [JsonIgnore].");
            }
        };
    }

    private static bool AreSame(object? written, object? actual, JsonPropertyInfo property)
    {
        return Equals(written, actual) || JsonElement.DeepEquals(Print(written), Print(actual));

        JsonElement Print(object? value) => JsonSerializer.SerializeToElement(value, property.Options.GetTypeInfo(property.PropertyType));
    }

    private static void RefuseReversed(object stack)
    {
        if (((IEnumerable)stack).Cast<object?>().Skip(1).Any())
        {
            throw new NotSupportedException("System.Text.Json would read a stack in reverse order. Use a list, or a converter for the stack.");
        }
    }
}
