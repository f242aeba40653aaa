using System.Reflection;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Wire;

/// <summary>Fields that Kafka 4.4 added. They are left out while they are unset, so that the recordings of older releases stay valid. Stateless.</summary>
internal static class LaterFields
{
    public static bool IsUnset(IMessage message, PropertyInfo field) => (message, field.Name) switch
    {
        (ApiVersionsRequest { ClusterId: null, NodeId: -1 }, nameof(ApiVersionsRequest.ClusterId) or nameof(ApiVersionsRequest.NodeId)) => true,
        (DeleteGroupsResponse.DeletableGroupResult { ErrorMessage: null }, nameof(DeleteGroupsResponse.DeletableGroupResult.ErrorMessage)) => true,
        _ => false,
    };
}
