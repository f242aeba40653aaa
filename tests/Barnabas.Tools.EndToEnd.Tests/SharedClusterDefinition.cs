using Barnabas.Tools.Tests.Embedding;

namespace Barnabas.Tools.EndToEnd.Tests;

/// <summary>Defines <see cref="SharedCluster"/> for this assembly, because xUnit looks for collections only in the assembly of the tests.</summary>
[CollectionDefinition(SharedCluster.Name)]
public sealed class SharedClusterDefinition : ICollectionFixture<ToolsCluster>;
