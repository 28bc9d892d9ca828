using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Tests.Manager.Transport;

namespace Gantry.Tests.Manager.Features.Stacks;

public sealed class RelativeMountTests
{
    [Theory]
    [InlineData("'./site:/site:ro'", "", true)]
    [InlineData("{type: bind, source: ../site, target: /site}", "?dryRun=true", true)]
    [InlineData("'~/site:/site'", "", true)]
    [InlineData("'/srv/site:/site'", "", false)]
    public async Task Plan_and_deploy_warn_that_a_path_of_the_client_is_not_copied(
        string mount,
        string query,
        bool warns
    )
    {
        await using var rig = await ApiRig.StartAsync();
        var request = ApiRig.Compose($"services: {{web: {{image: a, volumes: [{mount}]}}}}");
        var bundle = request.Bundle with { Variables = new Dictionary<string, string> { ["HOME"] = "/home/ann" } };
        var body = JsonSerializer.Serialize(request with { Bundle = bundle }, ApiJsonContext.Default.DeployRequest);

        using var response = await rig.SendAsync(HttpMethod.Put, $"/v1/stacks/shop{query}", body);

        var text = await response
            .EnsureSuccessStatusCode()
            .Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Equal(warns, text.Contains("is not copied to the nodes", StringComparison.Ordinal));
    }
}
