<?php
// MediaWiki: each worker is a user who appends lines and categories to three pages, which the first edits create.
// Usage: mediawiki.php --conf LocalSettings.php install|WORKER EDITS
require '/usr/share/mediawiki/maintenance/Maintenance.php';

use MediaWiki\MediaWikiServices;
use MediaWiki\Revision\SlotRecord;

class Edits extends Maintenance
{
    public function execute()
    {
        $worker = $this->getArg(0);
        if ($worker === 'install') {
            return;
        }
        $user = User::createNew("Worker $worker");
        $services = MediaWikiServices::getInstance();
        $databases = $services->getDBLoadBalancerFactory();
        foreach (range(1, $this->getArg(1)) as $i) {
            $services->getLinkCache()->clear();
            try {
                $databases->beginPrimaryChanges(__METHOD__); // as a web request does
                $updater = $services->getWikiPageFactory()->newFromTitle(Title::makeTitle(NS_PROJECT, 'Page ' . rand(1, 3)))->newPageUpdater($user);
                $old = $updater->grabParentRevision()?->getContent(SlotRecord::MAIN)->getText();
                $updater->setContent(SlotRecord::MAIN, new WikitextContent(ltrim("$old\nline $worker.$i [[Category:C" . rand(1, 9) . ']]')));
                $updater->saveRevision(CommentStoreComment::newUnsavedComment("edit $worker.$i"));
                $databases->commitPrimaryChanges(__METHOD__);
                echo 'edit ', $updater->wasSuccessful() ? 'done' : $updater->getStatus()->getErrors()[0]['message'], "\n";
            } catch (Wikimedia\Rdbms\DBQueryError $e) {
                if ($e->errno !== 1213) {
                    throw $e;
                }
                $databases->rollbackPrimaryChanges(__METHOD__);
                echo "edit deadlock\n";
            }
            DeferredUpdates::doUpdates();
        }
    }
}

$maintClass = Edits::class;
require RUN_MAINTENANCE_IF_MAIN;
