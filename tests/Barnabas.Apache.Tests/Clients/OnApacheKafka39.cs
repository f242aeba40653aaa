using Barnabas.Client.Integration.Tests;
using Barnabas.Client.Integration.Tests.Administration;
using Barnabas.Client.Integration.Tests.Producing;

namespace Barnabas.Apache.Tests.Clients;

public static class OnApacheKafka39
{
    public sealed class RoundTrips(OlderApacheTarget target) : RoundTripSuite(target);

    public sealed class Transactions(OlderApacheTarget target) : TransactionSuite(target);

    public sealed class Administration(OlderApacheTarget target) : AdminSuite(target);
}
