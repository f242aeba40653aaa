using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Barnabas.Architecture.Tests;

/// <summary>Finds the types that a compiled type uses in its signatures, attributes and code. Constants leave no trace there, so they are not found.</summary>
internal static class TypeUses
{
    /// <summary>Returns the top-level types of the same assembly. Nested types, including the compiler's, count as their owner on both sides.</summary>
    public static IEnumerable<TypeDefinition> Of(TypeDefinition type) =>
        Mentions(type).SelectMany(Components).OfType<TypeDefinition>().Select(Owner).Distinct();

    private static TypeDefinition Owner(TypeDefinition type) => type.DeclaringType is { } outer ? Owner(outer) : type;

    private static IEnumerable<TypeReference> Components(TypeReference? type) => type switch
    {
        null => [],
        GenericInstanceType generic => generic.GenericArguments.Append(generic.ElementType).SelectMany(Components),
        TypeSpecification composed => Components(composed.ElementType),
        _ => [type],
    };

    private static IEnumerable<TypeReference?> Mentions(TypeDefinition type) =>
    [
        type.BaseType,
        .. type.Interfaces.Select(static implemented => implemented.InterfaceType),
        .. Constraints(type),
        .. Attributes([type, .. type.Fields, .. type.Properties, .. type.Methods]),
        .. type.Fields.Select(static field => field.FieldType),
        .. type.Methods.SelectMany(static method => Signature(method).Concat(Constraints(method))),
        .. type.Methods.Where(static method => method.HasBody).SelectMany(static method => Code(method.Body)),
        .. type.NestedTypes.SelectMany(Mentions),
    ];

    private static IEnumerable<TypeReference> Attributes(ICustomAttributeProvider[] targets) =>
        targets.SelectMany(static target => target.CustomAttributes).Select(static attribute => attribute.AttributeType);

    private static IEnumerable<TypeReference> Constraints(IGenericParameterProvider owner) =>
        owner.GenericParameters.SelectMany(static parameter => parameter.Constraints).Select(static constraint => constraint.ConstraintType);

    private static IEnumerable<TypeReference> Signature(MethodReference method) =>
        method.Parameters.Select(static parameter => parameter.ParameterType).Append(method.ReturnType);

    private static IEnumerable<TypeReference?> Code(MethodBody body) =>
    [
        .. body.Variables.Select(static variable => variable.VariableType),
        .. body.ExceptionHandlers.Select(static handler => handler.CatchType),
        .. body.Instructions.SelectMany(static instruction => Operand(instruction.Operand)),
    ];

    private static IEnumerable<TypeReference> Operand(object? operand) => operand switch
    {
        TypeReference type => [type],
        GenericInstanceMethod method => [method.DeclaringType, .. method.GenericArguments],
        MemberReference member => [member.DeclaringType],
        _ => [],
    };
}
