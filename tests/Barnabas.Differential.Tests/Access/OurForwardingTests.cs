namespace Barnabas.Differential.Tests.Access;

public sealed class OurForwardingTests(SecuredFixture fixture) : ForwardingChecks(fixture), IClassFixture<SecuredFixture>;
