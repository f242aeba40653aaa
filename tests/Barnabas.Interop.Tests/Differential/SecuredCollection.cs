namespace Barnabas.Interop.Tests.Differential;

/// <summary>The tests that share Apache Kafka's secured node, one after the other.</summary>
[CollectionDefinition]
public sealed class SecuredCollection : ICollectionFixture<ApacheSecuredFixture>;
