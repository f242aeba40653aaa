using Barnabas.Platforms.Tests.Systems;

namespace Barnabas.Platforms.Tests;

public sealed class Arm64Tests(Qemu qemu) : PlatformTests(qemu), IClassFixture<Qemu>;
