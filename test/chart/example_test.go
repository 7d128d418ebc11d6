package chart

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	schemaJob = "Job/shop/shop-outbox-schema"
	fleet     = "OutboxRelay/shop/shop"
)

func shopArgs() []string {
	return []string{"template", "shop", shopChart, "--namespace=shop", "--values=-"}
}

func renderShop(t *testing.T, values string) objects {
	t.Helper()
	return parse(t, run(t, values, helm(t), shopArgs()...))
}

func TestExampleJobPreparesTheTableOfItsFleet(t *testing.T) {
	t.Parallel()
	shop := renderShop(t, "{table: {schema: sales, name: events}, database: {relayRole: publisher}}")
	text, _ := at(shop[schemaJob], "spec template metadata annotations relayfleet-settings").(string)
	s, err := settings.Parse([]byte(text))
	require.NoError(t, err)
	assert.Equal(t, "sales.events", s.Table.Schema+"."+s.Table.Name)
	assert.Equal(t, "sales.events", at(shop[fleet], "spec table"))
	assert.Equal(t, settings.PresetQueue, s.Mapping.Preset)
	assert.Equal(t, "outbox.relayfleet.io/v1beta1", at(shop[fleet], "apiVersion"), "its default is preset Queue")
	assert.Nil(t, at(shop[fleet], "spec mapping"))
	assert.Equal(t, settings.ExactlyOnce, s.Delivery)
	assert.EqualValues(t, s.Delivery, at(shop[fleet], "spec delivery"))
	assert.Subset(t, at(shop[schemaJob], container+"args"), []any{"--uri-file=" + s.Database.URIFile, "--role=publisher"})
	assert.Nil(t, at(shop[schemaJob], container+"env"))
}

func TestExampleJobRunsBeforeItsFleet(t *testing.T) {
	t.Parallel()
	shop := renderShop(t, "")
	job := at(shop[schemaJob], "metadata annotations")
	assert.Equal(t, "pre-install,pre-upgrade", at(job, "helm.sh/hook"))
	assert.Equal(t, "Sync", at(job, "argocd.argoproj.io/hook"))
	assert.Less(t, at(job, "argocd.argoproj.io/sync-wave"), at(shop[fleet], "metadata annotations argocd.argoproj.io/sync-wave"))
}

func TestGitOpsExamplesInstallThisChart(t *testing.T) {
	t.Parallel()
	chart := decode[any](t, read(t, "config/chart/Chart.yaml"))
	source := at(parse(t, read(t, "config/examples/argocd.yaml"))["Application/argocd/relayfleet"], "spec source")
	assert.Equal(t, at(chart, "name"), at(source, "chart"))
	assert.Equal(t, at(chart, "version"), at(source, "targetRevision"))

	flux := parse(t, read(t, "config/examples/flux.yaml"))
	assert.Equal(t, at(chart, "version"), at(flux["OCIRepository/flux-system/relayfleet"], "spec ref tag"))
	dependency, _ := at(flux["HelmRelease/flux-system/shop"], "spec dependsOn name").(string)
	assert.Equal(t, "relayfleet", at(flux["HelmRelease/flux-system/"+dependency], "spec chartRef name"))
}
