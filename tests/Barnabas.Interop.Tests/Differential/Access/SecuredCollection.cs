namespace Barnabas.Interop.Tests.Differential.Access;

/// <summary>The tests that share the two secured brokers, one after the other.</summary>
[CollectionDefinition]
public sealed class SecuredCollection : ICollectionFixture<SecuredPeers>;
