using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Metadata.Tests.Control;

public sealed class ControllerRegistrationTests
{
    private const int Active = 1;

    [Fact]
    public void The_registered_controllers_follow_a_model_in_the_image_the_log_and_a_snapshot()
    {
        var random = new Random(1);
        var controller = new TestController();
        SortedSet<int> model = [];
        for (int step = 0; step < 200; step++)
        {
            int id = random.Next(1, 5);
            if (random.Next(2) == 0)
            {
                Register(controller, id);
                model.Add(id);
            }
            else
            {
                var expected = id == Active ? ErrorCode.InvalidRequest : model.Remove(id) ? ErrorCode.None : ErrorCode.ControllerIdNotRegistered;
                Assert.Equal(expected, Unregister(controller, id));
            }

            MetadataImage[] images = [controller.Image, Canonical.Replay(controller.Log), Canonical.Replay(ImageWriter.Write(controller.Image))];
            Assert.All(images, image => Assert.Equal([.. model], image.Cluster.Controllers.Keys.ToList()));
        }
    }

    [Fact]
    public void An_unregistered_controller_no_longer_holds_back_an_upgrade()
    {
        var controller = new TestController();
        Assert.Equal(ErrorCode.None, SetShareVersion(1, type: 2));
        Register(controller, 2);
        Assert.Equal(ErrorCode.InvalidUpdateVersion, SetShareVersion(2, type: 1));

        Assert.Equal(ErrorCode.None, Unregister(controller, 2));
        Assert.Equal(ErrorCode.None, SetShareVersion(2, type: 1));

        ErrorCode SetShareVersion(short level, sbyte type) => controller.Apply(controller.Controller.UpdateFeatures(
            new() { FeatureUpdates = [new() { Feature = FeatureName.ShareVersion, MaxVersionLevel = level, UpgradeType = type }] }, 2)).ErrorCode;
    }

    [Fact]
    public void No_record_is_written_that_an_older_node_could_not_read()
    {
        var controller = new TestController(version: MetadataVersion.FromLevel(32));
        Register(controller, 2);

        Assert.Equal(ErrorCode.UnsupportedVersion, Unregister(controller, 2));
        Assert.Equal([2], controller.Image.Cluster.Controllers.Keys);
    }

    /// <summary>Registers a controller that supports no feature.</summary>
    private static void Register(TestController controller, int id) => controller.Apply(controller.Controller.RegisterController(new() { ControllerId = id }));

    private static ErrorCode Unregister(TestController controller, int id) =>
        controller.Apply(controller.Controller.UnregisterController(new() { ControllerId = id })).ErrorCode;
}
