using Barnabas.Differential.Tests.Access;

namespace Barnabas.Interop.Tests.Differential;

/// <summary>Apache Kafka does what the checks expect of our node.</summary>
[Collection<SecuredCollection>]
public sealed class ApacheSecuredNodeTests(ApacheSecuredFixture fixture) : SecuredNodeChecks(fixture);
