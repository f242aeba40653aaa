namespace Barnabas.Client.Clusters;

/// <summary>The kind of key that a coordinator is responsible for, numbered as in <c>FindCoordinator</c>.</summary>
internal enum CoordinatorType
{
    Group = 0,
    Transaction = 1,
    Share = 2,
}
