namespace Barnabas.Interop.Tests.Brokers;

/// <summary>The tests of other clients that share one broker with the default settings. They run in turn.</summary>
[CollectionDefinition]
public sealed class SharedBrokerCollection : ICollectionFixture<BrokerFixture>;
