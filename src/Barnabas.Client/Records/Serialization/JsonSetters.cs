using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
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
    private const string Compared = "A collection whose comparer was trimmed compares as JSON does.";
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
        return (owner, value) =>
        {
            if (value is not null || property.IsGetNullable)
            {
                field.SetValue(owner, value is IEnumerable ? WithComparerOf(field.GetValue(owner), value) : value);
            }
        };
    }

    public static void Complete(JsonTypeInfo type, JsonFixedMembers fixedMembers)
    {
        List<JsonPropertyInfo> getters = [];
        foreach (JsonPropertyInfo property in type.Properties.Where(static one => one is { Set: null, AssociatedParameter: null } && IsRead(one)))
        {
            bool isGetOnly = property.AttributeProvider is PropertyInfo { SetMethod: null };
            if (HiddenSetterOf(property) is { } set && !(isGetOnly && fixedMembers.CannotCreate(property)))
            {
                property.Set = set;
            }
            else if (isGetOnly)
            {
                getters.Add(property);
            }
        }

        // Without hidden state, a getter can only compute its value from the members that are read.
        if (getters.Count > 0 && MayHideState(type))
        {
            getters.ForEach(getter => fixedMembers.CompareAfterReading(type, getter));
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

    /// <summary>A set or a dictionary that the type has created keeps its way to compare keys. The old one may be shared, so it stays as it is.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Compared)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Compared)]
    private static object WithComparerOf(object? initial, object value)
    {
        if (initial is not IEnumerable or IList or string || initial.GetType().GetProperty("Comparer") is not { } property)
        {
            return value;
        }

        object? comparer = property.GetValue(initial);
        bool isSame = value.GetType() == initial.GetType() && Equals(property.GetValue(value), comparer);
        return isSame || initial.GetType().Namespace != typeof(HashSet<>).Namespace
            ? value
            : Activator.CreateInstance(initial.GetType(), value, comparer)!;
    }

    private static void RefuseReversed(object stack)
    {
        if (((IEnumerable)stack).Cast<object?>().Skip(1).Any())
        {
            throw new NotSupportedException("System.Text.Json would read a stack in reverse order. Use a list, or a converter for the stack.");
        }
    }
}
