using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Decides what it means that a member is missing from JSON. The reader, the writer and the derived schema share these rules, so
/// that a reader requires only what the writer of the same type always writes. Stateless.
/// </summary>
internal static class JsonAbsence
{
    /// <summary>Whether the options or an attribute let a writer omit the member.</summary>
    public static bool MayBeLeftOut(JsonPropertyInfo property, bool mayBeNull) => ConditionOf(property) switch
    {
        JsonIgnoreCondition.Never or JsonIgnoreCondition.WhenReading => false,
        JsonIgnoreCondition.WhenWritingNull => mayBeNull,
        JsonIgnoreCondition.WhenWritingDefault => mayBeNull || property.PropertyType.IsValueType,
        _ => true,
    };

    /// <summary>
    /// For readers: requires each constructor parameter that is not nullable and has no default. System.Text.Json would pass 0 or
    /// null, and its <c>RespectRequiredConstructorParameters</c> requires nullable parameters too.
    /// </summary>
    public static void RequireParameters(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo property in type.Properties.Where(JsonSetters.IsRead))
        {
            switch (ParameterOf(type, property))
            {
                case { IsOptional: false } when !MayBeLeftOut(property, mayBeNull: false):
                    // A required member needs a setter, even if the constructor takes its value.
                    property.Set ??= property.AssociatedParameter is null ? JsonSetters.HiddenSetterOf(property) : static (_, _) => { };
                    property.IsRequired = property.Set is not null;
                    break;
                case { Default: { } value } when property.AssociatedParameter is null
                    && (property.Set ?? JsonSetters.HiddenSetterOf(property)) is { } set:
                    type.OnDeserializing += created => set(created, value);
                    break;
            }
        }
    }

    /// <summary>For writers: writes a 0 or null that the options would omit, if a reader would miss it or use another value.</summary>
    public static void KeepMeaningfulDefaults(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo property in type.Properties)
        {
            if (ConditionOf(property) is not (JsonIgnoreCondition.WhenWritingNull or JsonIgnoreCondition.WhenWritingDefault))
            {
                continue;
            }

            // A reference that is not nullable can be null all the same.
            bool isMissed = MayBeLeftOut(property, property.IsGetNullable)
                ? property.IsRequired || !StartsEmpty(type, property)
                : !property.PropertyType.IsValueType && (property.IsRequired || ParameterOf(type, property) is { IsOptional: false });
            if (isMissed)
            {
                property.ShouldSerialize = static (_, _) => true;
            }
        }
    }

    /// <summary><see cref="JsonIgnoreCondition.WhenWriting"/> also stands for a condition in the application's code.</summary>
    private static JsonIgnoreCondition ConditionOf(JsonPropertyInfo property)
    {
        var options = property.Options;
        var attribute = (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>();
        bool ignoresReadOnly = property.AttributeProvider is FieldInfo ? options.IgnoreReadOnlyFields : options.IgnoreReadOnlyProperties;
        if (property.Get is null || (attribute is null && (property.ShouldSerialize is not null || (property.Set is null && ignoresReadOnly))))
        {
            return JsonIgnoreCondition.WhenWriting;
        }

#pragma warning disable SYSLIB0020 // Applications still set it.
        return attribute?.Condition ?? (options.IgnoreNullValues ? JsonIgnoreCondition.WhenWritingNull : options.DefaultIgnoreCondition);
#pragma warning restore SYSLIB0020
    }

    /// <summary>Includes the only constructor of a struct, such as a record's, although System.Text.Json does not call that one.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Without the constructor, the members stay optional.")]
    private static Parameter? ParameterOf(JsonTypeInfo type, JsonPropertyInfo property)
    {
        if (property.AssociatedParameter is { IsMemberInitializer: false } bound)
        {
            return new(bound.IsNullable || bound.HasDefaultValue, bound.DefaultValue);
        }

        if (!type.Type.IsValueType || type.Type.GetConstructors() is not [var only] || property.AttributeProvider is not MemberInfo member)
        {
            return null;
        }

        ParameterInfo? parameter = Array.Find(only.GetParameters(), candidate =>
            candidate.ParameterType == property.PropertyType && member.Name.Equals(candidate.Name, StringComparison.OrdinalIgnoreCase));
        return parameter is null ? null : new(property.IsGetNullable || parameter.HasDefaultValue, DefaultOf(parameter));
    }

    /// <summary>Reflection gives the default of a nullable enum as a number.</summary>
    private static object? DefaultOf(ParameterInfo parameter) => (parameter.HasDefaultValue ? parameter.DefaultValue : null) switch
    {
        { } number when Nullable.GetUnderlyingType(parameter.ParameterType) is { IsEnum: true } kind => Enum.ToObject(kind, number),
        var value => value,
    };

    /// <summary>Whether the member is 0 or null after JSON without it was read. Only a new object shows what an initializer does.</summary>
    private static bool StartsEmpty(JsonTypeInfo type, JsonPropertyInfo property)
    {
        if (ParameterOf(type, property) is { } parameter)
        {
            return IsEmpty(parameter.Default, property.PropertyType);
        }

        if ((property.Set ?? JsonSetters.HiddenSetterOf(property)) is null)
        {
            return true;
        }

        try
        {
            object? created = type.CreateObject?.Invoke() ?? (type.ConstructorAttributeProvider is ConstructorInfo constructor
                ? constructor.Invoke(new object?[constructor.GetParameters().Length])
                : null);
            return created is null || IsEmpty(property.Get!(created), property.PropertyType);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The type refuses to be empty, so its initial value is unknown. Writing the member is always right.
            return false;
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "A boxed value of the type exists.")]
    private static bool IsEmpty(object? value, Type declared) =>
        value is null || (declared.IsValueType && value.GetType() == declared && value.Equals(RuntimeHelpers.GetUninitializedObject(declared)));

    private sealed record Parameter(bool IsOptional, object? Default);
}
