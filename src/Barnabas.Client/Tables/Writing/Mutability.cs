using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Barnabas.Client.Tables.Writing;

/// <summary>Tells whether the objects of a type can be changed in place. Stateless.</summary>
internal static class Mutability
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Also true if the type leaves that open, as an interface does.</summary>
    public static bool Allows(Type type) => Allows(type, []);

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A field without metadata only escapes the check for a mistake.")]
    private static bool Allows(Type type, HashSet<Type> seen)
    {
        if (type.IsPrimitive || type.IsEnum || type == typeof(string) || !seen.Add(type))
        {
            return false;
        }

        if (type.Namespace is "System.Collections.Immutable" or "System.Collections.Frozen")
        {
            return type.GenericTypeArguments.Any(element => Allows(element, seen));
        }

        // The fields of a struct cannot be changed through a read-only field that holds it.
        return type.IsArray || type.IsInterface || type == typeof(object)
            || type.GetFields(OwnFields).Any(field => !(field.IsInitOnly || type.IsValueType) || Allows(field.FieldType, seen))
            || (type is { IsValueType: false, BaseType: { } parent } && parent != typeof(object) && Allows(parent, seen));
    }
}
