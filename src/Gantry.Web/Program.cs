using Gantry.Web;
using Gantry.Web.Client;
using Gantry.Web.Parts;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Sections;
using Microsoft.AspNetCore.Components.WebAssembly.Hosting;
using MudBlazor;
using MudBlazor.Services;

var builder = WebAssemblyHostBuilder.CreateDefault(args);
builder.RootComponents.Add<App>("#app");

// Not HeadOutlet, which asks the browser for the old title: that first call takes a twentieth of a second.
builder.RootComponents.Add(
    typeof(SectionOutlet),
    "head > title",
    ParameterView.FromDictionary(new Dictionary<string, object?> { [nameof(SectionOutlet.SectionName)] = "title" })
);

builder.Services.AddMudServices(options =>
{
    // The buttons of a page are at its top right, where messages would cover the one that is needed next.
    options.SnackbarConfiguration.PositionClass = Defaults.Classes.Position.BottomCenter;

    // By default a message fades in for one second and out for two, in which it is too pale to read.
    (
        options.SnackbarConfiguration.ShowTransitionDuration,
        options.SnackbarConfiguration.HideTransitionDuration,
        options.SnackbarConfiguration.MaximumOpacity
    ) = (0, 0, 100);
});
builder.Services.AddSingleton(
    new HttpClient { BaseAddress = new Uri(builder.HostEnvironment.BaseAddress), Timeout = Timeout.InfiniteTimeSpan }
);
builder.Services.AddSingleton<BrowserTimeProvider>();
builder.Services.AddSingleton<TimeProvider>(services => services.GetRequiredService<BrowserTimeProvider>());
builder.Services.AddSingleton<GantryApiClient>();
builder.Services.AddSingleton<ClusterStateCache>();
builder.Services.AddScoped<ButtonActionRunner>();
builder.Services.AddScoped<StackDraftStorage>();
await builder.Build().RunAsync();
