using Gantry.Client.Routes;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Manager.Features.Delivery.RegistryLogins;

/// <summary>Logins that come with an update of a service.</summary>
public sealed class UpdateLoginTests
{
    private const string Login = """[{"host":"r.example","username":"ana","password":"p"}]""";

    [Theory]
    [InlineData("""{"image":"r.example/web:2","registryLogins":LOGIN}""", "", "ana")]
    [InlineData("""{"registryLogins":LOGIN}""", "", "ana")]
    [InlineData("""{"image":"r.example/web:2","registryLogins":LOGIN}""", "?dryRun=true", "")]
    [InlineData("""{"image":"","registryLogins":LOGIN}""", "", "")]
    public async Task Logins_sent_with_an_accepted_update_are_stored_for_pulls(
        string body,
        string query,
        string username
    )
    {
        await using var rig = await ApiRig.StartAsync();
        await rig.DeployShopAsync();

        (
            await rig.SendAsync(
                HttpMethod.Post,
                $"/v1/services/web/update{query}",
                body.Replace("LOGIN", Login, StringComparison.Ordinal)
            )
        ).Dispose();

        var retained = (await rig.CallAsync(RegistryLoginApi.List)).Items;
        Assert.Equal(
            username,
            string.Join(',', retained.Where(r => r.Host == "shop@r.example").Select(r => r.Username))
        );
    }
}
