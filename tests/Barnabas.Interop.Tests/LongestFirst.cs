using Barnabas.Interop.Tests.Clusters;
using Barnabas.Interop.Tests.Differential;
using Barnabas.Interop.Tests.Durability;
using Barnabas.Interop.Tests.Queues;
using Barnabas.Interop.Tests.Tiering;
using Barnabas.Interop.Tests.ZooKeeperMode;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(Barnabas.Interop.Tests.LongestFirst))]

namespace Barnabas.Interop.Tests;

/// <summary>Begins with the classes that take longest. By chance one of them would begin last, and go on alone for minutes.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly Type[] Long =
    [
        typeof(ApacheAnswersTests), typeof(SharedDirectoryTests), typeof(ReplicationTests), typeof(MixedClusterTests), typeof(RestartTests),
        typeof(ApacheTieringTests), typeof(MixedQueueTests), typeof(MigrationTests), typeof(MixedBrokersTests), typeof(SharedSettingsTests),
        typeof(SecuredCollection), typeof(CutOffTests), typeof(ExactlyOnceTests),
    ];

    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection => [.. testCollections.OrderBy(PlaceOf)];

    private static int PlaceOf<TTestCollection>(TTestCollection collection)
        where TTestCollection : ITestCollection
    {
        int place = Array.FindIndex(Long, one => collection.TestCollectionClassName == one.FullName || collection.TestCollectionDisplayName.Contains($"{one.FullName} ", StringComparison.Ordinal));
        return place < 0 ? Long.Length : place;
    }
}
