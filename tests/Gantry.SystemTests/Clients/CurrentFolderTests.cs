using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Clients;

public sealed class CurrentFolderTests
{
    [Fact]
    public async Task A_program_of_the_project_is_not_run_in_place_of_git()
    {
        var folder = Directory.CreateTempSubdirectory("gc-folder-");

        var outcome = await new GantryCommand(folder.FullName).RunScriptAsync(
            """
            printf '#!/bin/sh\ntouch ran\n' >git; chmod +x git
            mkdir site; touch site/index.html
            echo 'services: {web: {image: a, volumes: [./site:/site]}}' >compose.yaml
            git init -q

            gantry --host "unix://$PWD/none" plan shop || test $? = 11
            test ! -e ran
            """,
            TestContext.Current.CancellationToken
        );

        folder.Delete(recursive: true);
        outcome.ExpectSuccess();
    }
}
