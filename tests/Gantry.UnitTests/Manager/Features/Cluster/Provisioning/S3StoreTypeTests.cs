using System.Net;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;

namespace Gantry.UnitTests.Manager.Features.Cluster.Provisioning;

/// <summary>Which server an S3 store gets if its user names none.</summary>
public sealed class S3StoreTypeTests
{
    private const string Path = "/v1/s3-stores/store";

    [Theory]
    [InlineData("{}", "other_minio", S3StoreOptions.SeaweedFS)]
    [InlineData("{}", "store_minio", S3StoreOptions.MinIO)]
    [InlineData("{}", "store_seaweedfs", S3StoreOptions.SeaweedFS)]
    [InlineData("""{"image":"mirror.test/minio:1"}""", "other_minio", S3StoreOptions.MinIO)]
    [InlineData("""{"type":"seaweedfs"}""", "store_minio", S3StoreOptions.SeaweedFS)]
    public async Task A_new_store_runs_SeaweedFS_unless_it_has_data_or_an_image_of_MinIO(
        string options,
        string volume,
        string type
    )
    {
        await using var rig = await StartRigAsync(volume);

        Assert.Equal(type, await PutAsync(rig, options));
    }

    [Fact]
    public async Task An_existing_store_keeps_its_type()
    {
        await using var rig = await StartRigAsync();
        await PutAsync(rig, """{"type":"minio"}""");

        Assert.Equal(S3StoreOptions.MinIO, await PutAsync(rig, "{}"));
    }

    [Fact]
    public async Task Kept_volumes_of_both_types_need_a_choice()
    {
        await using var rig = await StartRigAsync("store_minio", "store_seaweedfs");

        using var response = await rig.SendAsync(HttpMethod.Put, Path, """{"nodes":["n1"],"s3":{}}""");

        Assert.Equal(HttpStatusCode.UnprocessableEntity, response.StatusCode);
    }

    [Fact]
    public void A_store_that_was_saved_with_the_earlier_default_is_MinIO()
    {
        var saved = """
            {"kind":"s3","name":"store","id":"1","spec":{"nodes":["n1"],"s3":{}},"members":[],"createdAt":"2026-01-01T00:00:00Z"}
            """;
        var type = JsonWithoutDefaults.GetOptions(ApiJsonContext.Default).GetTypeInfo(typeof(ProvisionedResource));

        var resource = (ProvisionedResource)JsonSerializer.Deserialize(saved, type)!;

        Assert.Equal(S3StoreOptions.MinIO, resource.Spec.S3!.Type);
    }

    private static async Task<ApiRig> StartRigAsync(params string[] volumes)
    {
        var rig = await ApiRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.Nodes.Single() with { ForeignVolumes = [.. volumes] }),
            TestContext.Current.CancellationToken
        );
        return rig;
    }

    private static async Task<string?> PutAsync(ApiRig rig, string options)
    {
        using var response = await rig.SendAsync(HttpMethod.Put, Path, $$"""{"nodes":["n1"],"s3":{{options}}}""");
        return (await ApiRig.ReadAsync(response, ApiJsonContext.Get<ResourceItem>())).Spec.S3!.Type;
    }
}
