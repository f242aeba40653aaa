namespace Barnabas.Interop.Tests.Groups;

/// <summary>The tests of groups that share one broker. They run in turn, and none of them lists the groups of the others.</summary>
[CollectionDefinition]
public sealed class GroupBrokerCollection : ICollectionFixture<GroupBroker>;
