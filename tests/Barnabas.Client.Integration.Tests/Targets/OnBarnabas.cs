using Barnabas.Client.Integration.Tests.Administration;
using Barnabas.Client.Integration.Tests.Consuming;
using Barnabas.Client.Integration.Tests.Producing;
using Barnabas.Client.Integration.Tests.Sharing;
using Barnabas.Client.Integration.Tests.Tables;

namespace Barnabas.Client.Integration.Tests.Targets;

public static class OnBarnabas
{
    public sealed class RoundTrips(BarnabasTarget target) : RoundTripSuite(target);

    public sealed class Producers(BarnabasTarget target) : ProducerSuite(target);

    public sealed class Transactions(BarnabasTarget target) : TransactionSuite(target);

    public sealed class Consumers(BarnabasTarget target) : ConsumerSuite(target);

    public sealed class Groups(BarnabasTarget target) : GroupSuite(target);

    public sealed class Members(BarnabasTarget target) : MemberSuite(target);

    public sealed class StoredOffsets(BarnabasTarget target) : StoredOffsetSuite(target);

    public sealed class Defaults(BarnabasTarget target) : DefaultsSuite(target);

    public sealed class Queues(BarnabasTarget target) : ShareConsumerSuite(target);

    public sealed class Tables(BarnabasTarget target) : TableSuite(target);

    public sealed class Administration(BarnabasTarget target) : AdminSuite(target);

    public sealed class GroupAdministration(BarnabasTarget target) : GroupAdminSuite(target);

    public sealed class FurtherAdministration(BarnabasTarget target) : FurtherAdminSuite(target);
}
