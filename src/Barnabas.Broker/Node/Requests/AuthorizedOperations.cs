namespace Barnabas.Broker.Requests;

/// <summary>
/// The operations that a client may perform on a resource, as the bit set that responses carry (KIP-430): bit n stands for the operation with number n. Without
/// an authorizer, all operations of the resource type are allowed. Stateless.
/// </summary>
internal static class AuthorizedOperations
{
    /// <summary>The value in a response if the client did not ask for authorized operations.</summary>
    public const int NotAsked = int.MinValue;

    public static int AllOnTopic { get; } = SetOf(
        AclOperation.Read,
        AclOperation.Write,
        AclOperation.Create,
        AclOperation.Delete,
        AclOperation.Alter,
        AclOperation.Describe,
        AclOperation.DescribeConfigs,
        AclOperation.AlterConfigs);

    public static int AllOnCluster { get; } = SetOf(
        AclOperation.Create,
        AclOperation.Alter,
        AclOperation.Describe,
        AclOperation.ClusterAction,
        AclOperation.DescribeConfigs,
        AclOperation.AlterConfigs,
        AclOperation.IdempotentWrite);

    public static int AllOnGroup { get; } = SetOf(
        AclOperation.Read,
        AclOperation.Delete,
        AclOperation.Describe,
        AclOperation.DescribeConfigs,
        AclOperation.AlterConfigs);

    private static int SetOf(params ReadOnlySpan<AclOperation> operations)
    {
        int bits = 0;
        foreach (var operation in operations)
        {
            bits |= 1 << (int)operation;
        }

        return bits;
    }
}
