using Barnabas.Client.Integration.Tests;
using Barnabas.Client.Integration.Tests.Administration;
using Barnabas.Client.Integration.Tests.Consuming;
using Barnabas.Client.Integration.Tests.Producing;
using Barnabas.Client.Integration.Tests.Sharing;
using Barnabas.Client.Integration.Tests.Tables;

namespace Barnabas.Apache.Tests.Clients;

public static class OnApacheKafka
{
    public sealed class RoundTrips(ApacheTarget target) : RoundTripSuite(target);

    public sealed class Producers(ApacheTarget target) : ProducerSuite(target);

    public sealed class Transactions(ApacheTarget target) : TransactionSuite(target);

    public sealed class Consumers(ApacheTarget target) : ConsumerSuite(target);

    public sealed class Groups(ApacheTarget target) : GroupSuite(target);

    public sealed class Members(ApacheTarget target) : MemberSuite(target);

    public sealed class StoredOffsets(ApacheTarget target) : StoredOffsetSuite(target);

    public sealed class Queues(ApacheTarget target) : ShareConsumerSuite(target);

    public sealed class Tables(ApacheTarget target) : TableSuite(target);

    public sealed class Administration(ApacheTarget target) : AdminSuite(target);

    public sealed class GroupAdministration(ApacheTarget target) : GroupAdminSuite(target);

    public sealed class FurtherAdministration(ApacheTarget target) : FurtherAdminSuite(target);
}
