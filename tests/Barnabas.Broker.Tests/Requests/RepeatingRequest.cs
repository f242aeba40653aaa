using System.Collections;
using Barnabas.Protocol.Generator.Schemas;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>A request, made from its definition, in which one array repeats its entry and the others have one each.</summary>
/// <param name="Definition">The request's schema.</param>
/// <param name="Version">Fields of other versions keep their defaults.</param>
/// <param name="Repeated">The array that repeats.</param>
/// <param name="AsksForAll">Whether the arrays within it are null if they may be, which stands for everything.</param>
/// <param name="Group">The group's id. Every other string is <see cref="Name"/>.</param>
/// <param name="TopicId">The value of every UUID.</param>
internal sealed record RepeatingRequest(
    MessageDefinition Definition, short Version, FieldDefinition Repeated, bool AsksForAll, string Group, Guid TopicId)
{
    public const string Name = "orders";

    /// <summary>The fields of a version, at all levels.</summary>
    public static IEnumerable<FieldDefinition> FieldsOf(MessageDefinition message, short version, FieldDefinition? parent = null) =>
        ChildrenOf(message, parent).Where(field => field.Versions.Contains(version))
            .SelectMany(field => FieldsOf(message, version, field).Prepend(field));

    public static IMessage New(MessageDefinition message) =>
        (IMessage)typeof(FetchRequest).Assembly.CreateInstance($"{typeof(FetchRequest).Namespace}.{message.Name}")!;

    public IRequest Build(int times) => (IRequest)Fill(New(Definition), null, times, isWithin: false);

    public override string ToString() => $"{Definition.Name} v{Version}, {Repeated.Name} in line {Repeated.Line}, {Group}, all: {AsksForAll}";

    private static IReadOnlyList<FieldDefinition> ChildrenOf(MessageDefinition message, FieldDefinition? parent) => parent switch
    {
        null => message.Fields,
        { Type.StructName: { } name } => message.Struct(name).Fields,
        _ => [],
    };

    private object Fill(object target, FieldDefinition? parent, int times, bool isWithin)
    {
        foreach (var field in ChildrenOf(Definition, parent).Where(field => field.Versions.Contains(Version)))
        {
            var property = target.GetType().GetProperty(field.Name)!;
            if (!field.Type.IsArray)
            {
                property.SetValue(target, ValueOf(field, property.PropertyType, times, isWithin) ?? property.GetValue(target));
            }
            else if (isWithin && AsksForAll && field.NullableVersions.Contains(Version))
            {
                property.SetValue(target, null);
            }
            else
            {
                Type type = property.PropertyType.GenericTypeArguments[0];
                object? entry = ValueOf(field, type, times, isWithin || field == Repeated) ?? Activator.CreateInstance(type);
                var list = (IList)Activator.CreateInstance(property.PropertyType)!;
                while (list.Count < (field == Repeated ? times : 1))
                {
                    list.Add(entry);
                }

                property.SetValue(target, list);
            }
        }

        return target;
    }

    /// <summary>Null for the default.</summary>
    private object? ValueOf(FieldDefinition field, Type type, int times, bool isWithin) => (field.Type.Kind, field.Name) switch
    {
        (FieldKind.Struct, _) => Fill(Activator.CreateInstance(type)!, field, times, isWithin),
        (FieldKind.String, _) when field.Entity == "groupId" || field.Name == "GroupId" => Group,
        (FieldKind.String, _) when field.Type.IsArray || !field.IsNullDefault => Name,
        (FieldKind.Uuid, _) => TopicId,
        (FieldKind.Int8, "ResourceType" or "ResourceTypes") => (sbyte)2,
        (FieldKind.Int16, "Acks") => (short)1,
        (FieldKind.Int32, "ReplicaId") => -1,
        (FieldKind.Int32, "MaxBytes" or "PartitionMaxBytes" or "MaxNumOffsets") => 1 << 20,
        (FieldKind.Int64, "Timestamp") => -1L,
        _ => null,
    };
}
