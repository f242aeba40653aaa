using Barnabas.Differential.Tests.Access;

namespace Barnabas.Interop.Tests.Differential;

/// <summary>Our broker passes requests on to Apache Kafka's controller.</summary>
[Collection<SecuredCollection>]
public sealed class ApacheForwardingTests(ApacheSecuredFixture fixture) : ForwardingChecks(fixture);
